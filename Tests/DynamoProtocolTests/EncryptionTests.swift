import IdealComponents
import Ring
import StateMachines
import TableEngine
import TableItems
import Testing

@testable import DynamoProtocol

@Suite struct EncryptionTests {
    private let client: Client = Client()
    private let declared: Capabilities = [.own, .encryptedDisks]
    private let enabled: String = "SSESpecification:{Enabled:true}"
    private let withKey: String = "SSESpecification:{Enabled:true,SSEType:'KMS',KMSMasterKeyId:'k'}"

    /// Gives the cluster the members n1, n2, and so on.
    private func announce(_ all: Capabilities..., last state: MemberState = .up) {
        let members: [Member] = zip(1..., all).map { (number: Int, capabilities: Capabilities) in
            Member(
                id: NodeID(high: 0, low: UInt64(number)), name: "n\(number)", host: "h", port: 1,
                state: number == all.count ? state : .up, holdings: .none(of: 8),
                softwareVersion: capabilities.announcement(by: Release.version))
        }
        client.origin.disks = { ClusterDisks(of: members) }
    }

    private func table() throws -> Table {
        guard case .table(let table, _) = try client.tables.perform(.describe("books", withSizes: false)).get() else {
            throw Translation.mismatch
        }
        return table
    }

    @Test func `a refusal names the setting and the members that lack it`() {
        announce(.own, declared, .own, last: .joining)
        let words = "disks of n1, n3 are not…--disks-are-encrypted true"
        client.refuses("CreateTable", [enabled: words], after: Client.table() + ",TableName:'other',")
        client.refuses("UpdateTable", [enabled: words, "SSESpecification:{KMSMasterKeyId:'k'}": words])
        announce(declared, .own, last: .removed)
        client.expect("CreateTable", Client.table() + ",TableName:'other',\(enabled)", "…{Status:'ENABLED'…")
    }

    @Test func `a description has only the key that was given, and says that it is not used`() {
        announce(declared)
        client.expect("UpdateTable", withKey, "…{Status:'ENABLED',SSEType:'KMS',KMSMasterKeyArn:'k',…No KMS key…")
        client.expect("UpdateTable", "TableClass:'STANDARD'", "…KMSMasterKeyArn:'k'…")
        client.expect("UpdateTable", enabled, "…SSEDescription:{Status:'ENABLED',StatusReason:…")
        client.refuses(
            "UpdateTable", ["{SSEType:'AES256'}": "[KMS]", "{KMSMasterKeyId:'\(letters(2049))'}": "2048"],
            after: "SSESpecification:")
    }

    @Test func `a table is not called encrypted while a member lacks the setting, and stays usable`() {
        announce(declared)
        client.expect("UpdateTable", enabled, "…")
        announce(declared, .own, last: .leaving)
        client.expect("DescribeTable", "", "…SSEDescription:{Status:'DISABLED',…disks of n2…")
        client.expect("UpdateTable", "TableClass:'STANDARD'", "…{Status:'DISABLED'…")
        client.expect("PutItem", "Item:" + book(1))
        announce(declared, declared)
        client.expect("DescribeTable", "", "…SSEDescription:{Status:'ENABLED'…")
    }

    @Test func `a backup keeps the setting without a claim, and its draft needs no encrypted disks`() throws {
        announce(declared)
        client.expect("UpdateTable", withKey, "…")
        let copy = String(decoding: try CopyJSON.definition(packed: table().packed), as: UTF8.self)
        #expect(copy.contains(#"{"Status":"DISABLED","SSEType":"KMS","KMSMasterKeyArn":"k""#))
        client.origin.offersDrafts = true
        announce(.own)
        client.expect("BeginTableDraft", Client.table() + "," + withKey, "Draft:…")
    }

    @Test func `settings have the third format only while they need it`() throws {
        announce(declared)
        client.expect("UpdateTable", withKey, "…")
        let common: [UInt8] = [1, 0, 0, 1, 0, 0, 0, 0, 0]
        let fields: [[UInt8]] = [[3], common, [0, 0], [1, 3, 75, 77, 83], [1, 1, 107]]
        let golden = ByteBuffer(bytes: fields.joined())
        #expect(try table().settings == golden)
        #expect(try TableSettings(packed: golden).packed == golden)
        for length in 0..<golden.readableBytes {
            let start = ByteBuffer(bytes: golden.readableBytesView.prefix(length))
            #expect(throws: DecodingFailure.self) { try TableSettings(packed: start) }
        }
        announce(.own)
        client.expect("UpdateTable", "SSESpecification:{Enabled:false}", "…")
        let first = ByteBuffer(bytes: [1] + common)
        #expect(try table().settings == first)
    }
}

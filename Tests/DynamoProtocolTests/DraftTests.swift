import DynamoProtocol
import StateMachines
import Testing

@Suite struct DraftTests {
    let client = Client()

    func field(_ name: String, of reply: DynamoReply) throws -> String {
        let words = String(buffer: reply.body).split(separator: "\"").map(String.init)
        return words[try #require(words.firstIndex(of: name)) + 2]
    }

    @Test func `only the base port has drafts, and they need the grant to write`() throws {
        #expect(client.send("BeginTableDraft", Client.table()).errorType == "UnknownOperationException")
        client.origin.offersDrafts = true
        let call = try client.call("BeginTableDraft", Client.table())
        #expect(call.accesses == [DynamoCall.Access(table: "books", writes: true)])
    }

    @Test func `a draft replaces only the table that it names, and not a protected one`() throws {
        client.origin.offersDrafts = true
        let draft = "Draft:'\(try field("Draft", of: client.send("BeginTableDraft", Client.table())))'"
        client.refuses("LoadTableDraft", [",Items:[{p:{S:'a'}}]": "Missing the key c"], after: draft)
        client.expect("LoadTableDraft", "\(draft),Items:[\(book(1))]")
        let install = "\(draft),ItemCount:1,Source:'9'"
        client.refuses("InstallTableDraft", [install: "already exists"], as: "ResourceInUse")
        let id = try field("TableId", of: client.send("UpdateTable", "DeletionProtectionEnabled:true"))
        client.refuses("InstallTableDraft", [",ReplacedTableId:'\(id)'": "protection"], after: install)
        client.expect("UpdateTable", "DeletionProtectionEnabled:false", "…")
        client.expect("InstallTableDraft", "\(install),ReplacedTableId:'\(id)'")
        client.expect("GetItem", "Key:\(book(1))", "Item:\(book(1))")
        client.expect("DescribeTableSource", "", "Source:'9'")
    }
}

import JSONText
import StateMachines
import TableEngine
import TableItems

/// An enabled `SSESpecification`. It is what the client has asked for; ``ClusterDisks`` says whether that holds now.
struct TableEncryption: Equatable, Sendable {
    private static let scope: String =
        "The operator has declared the disks of all nodes encrypted. No KMS key is used, and backups are not covered"

    /// These have no effect. They are repeated only if they were given, because tools compare them with a template.
    private let type: String?
    private let key: String?

    /// Reads an `SSESpecification`. Returns `nil` if it switches encryption off.
    init?(_ specification: Parameter) throws(TableError) {
        let given = try specification.members()
        guard try given["Enabled"]?.flag() ?? (given["SSEType"] != nil || given["KMSMasterKeyId"] != nil) else {
            return nil
        }
        type = try given["SSEType"]?.choice(["KMS": "KMS"])
        key = try given["KMSMasterKeyId"]?.text(1...2048)
    }

    /// Throws if the parameters of a table ask for encryption that the cluster lacks.
    static func check(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) {
        guard let specification = given["SSESpecification"], try TableEncryption(specification) != nil,
            let objection = origin.disks().objection
        else { return }
        throw .validation("SSESpecification needs encrypted disks at all nodes, but \(objection)")
    }

    func write(on disks: ClusterDisks, to json: inout JSONWriter) {
        json.object("SSEDescription") { json in
            json.write("Status", disks.objection == nil ? "ENABLED" : "DISABLED")
            json.write("SSEType", type)
            json.write("KMSMasterKeyArn", key)
            json.write("StatusReason", disks.objection.map { "Encryption was requested, but \($0)" } ?? Self.scope)
        }
    }
}

extension TableEncryption: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        type = try buffer.unpack()
        key = try buffer.unpack()
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(type, key) }
}

extension Table {
    /// Whether it has an enabled `SSESpecification`.
    package var asksForEncryption: Bool { (try? TableSettings(of: self))?.encryption != nil }
}

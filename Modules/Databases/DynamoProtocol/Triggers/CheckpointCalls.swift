import JSONText
import StateMachines
import TableEngine
import TableItems

/// The operations with which triggers keep their positions. DynamoDB does not have them.
enum CheckpointCalls {
    /// The creator of a trigger that was made with the secret. The name of a token has no spaces.
    private static let secretHolder: String = "of the cluster's secret"

    static func list(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        try translate(.listCheckpoints(table: given.tableName()), given)
    }

    /// Stores `New` if the checkpoint is `Old`. Either is left out for none. The reply has what is stored afterwards.
    /// A caller that may write the table can remove the checkpoint of another creator, or ask for `TakeOver`.
    static func swap(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        func value(_ name: String) throws(TableError) -> ByteBuffer? {
            (try given[name]?.text(1...StreamCheckpoint.byteLimit)).map { ByteBuffer(string: $0) }
        }
        let name: String = try given.required("Name").text(1...255)
        let table: String = try given.tableName()
        let (old, new): (ByteBuffer?, ByteBuffer?) = try (value("Old"), value("New"))
        let isExplicit: Bool = try given["TakeOver"]?.flag() == true || old != nil && new == nil
        let caller: TriggerCaller = TriggerCaller(
            name: origin.hasSecret ? secretHolder : origin.caller, overrules: isExplicit && origin.mayWrite(table))
        return try translate(
            .swapCheckpoint(table: table, name: name, old: old, new: new, by: caller), given)
    }

    private static func translate(_ request: StreamRequest, _ given: Parameters) throws(TableError) -> Translation {
        let access: DynamoCall.Access = DynamoCall.Access(table: try given.tableName(), reads: true)
        return Translation(accesses: [access], request: .stream(request)) { answer, json in
            switch answer {
            case .stream(.checkpoint(let value)): json.write("Value", value.map { String(buffer: $0) })
            case .stream(.checkpoints(let all)):
                json.objects("Checkpoints", all) { json, checkpoint in
                    json.write("Name", checkpoint.name)
                    json.write("Value", String(buffer: checkpoint.value))
                    if checkpoint.hasLapsed { json.write("HasLapsed", literal: true) }
                }
            case .stream(.claimed(let creator)):
                let subject: String = creator == secretHolder ? "a holder" : "the token"
                throw DynamoReply(error: "AccessDeniedException", "\(subject) \(creator) has created this trigger")
            default: throw Translation.mismatch
            }
        }
    }
}

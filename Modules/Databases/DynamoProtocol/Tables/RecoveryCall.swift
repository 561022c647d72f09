import JSONText
import StateMachines
import TableEngine
import TableItems

/// `RecoverTables`, with which the command line finds and gives up lost data. DynamoDB does not have it.
enum RecoveryCall {
    static func read(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let shard: Int? = try given["Shard"]?.integer(0...Sharding.widest.count - 1)
        let log: Int? = try given["Log"]?.integer(0...TableGroup.logs.count - 1)
        guard shard == nil || log == nil else { throw .validation("Give only one of Shard and Log") }
        let group: TableGroup = shard.map(TableGroup.shard) ?? log.map(TableGroup.log) ?? .catalogue
        let request = RecoveryRequest(group: group, work: try work(given))
        return Translation(accesses: [], request: .recover(request)) { answer, json in
            guard case .recovery(let report) = answer else { throw Translation.mismatch }
            let cursor: Item? = report.next.map { Item([Item.Attribute(ByteBuffer(string: "row"), .binary($0))]) }
            json.write("ShardCount", literal: report.shardCount)
            json.write("Gaps", literal: report.gapCount)
            json.list("Tables", report.tables) { $0.write(string: $1.utf8) }
            json.write("Accepted", literal: report.isAccepted)
            json.write("Cursor", cursor)
        }
    }

    private static func work(_ given: Parameters) throws(TableError) -> RecoveryRequest.Work {
        if given["Draft"] != nil { return .goBack(draft: try DraftCalls.number("Draft", given)) }
        if try given["RebuildIndexes"]?.flag() == true { return .rebuildIndexes }
        var consent = RecoveryRequest.Consent.nobody
        if let names = given["AcceptLossOf"] {
            consent = .tables(try names.list().map { name throws(TableError) in try name.resourceName() })
        }
        if try given["AcceptLoss"]?.flag() == true { consent = .all }
        guard let cursor = given["Cursor"] else { return .search(from: ByteBuffer(), consent) }
        guard case .binary(let start)? = try cursor.item()["row"] else { throw cursor.violation("come from a reply") }
        return .search(from: start, consent)
    }
}

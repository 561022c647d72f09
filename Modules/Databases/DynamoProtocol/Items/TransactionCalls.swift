import JSONText
import StateMachines
import TableEngine
import TableItems

/// The operations on several items at one instant.
enum TransactionCalls {
    private typealias Reason = (code: String, message: String?, error: TableError?)

    static let tooLarge: TableError = .validation("Transaction request cannot be larger than 4 MB")
    /// The limit of the packed changes. The engine applies the limit of 4 MB to the items, by DynamoDB's sizes.
    static let packedByteLimit: Int = 8 << 20
    private static let duplicates: TableError = .validation(
        "Transaction request cannot include multiple operations on one item")

    static func get(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let usage: Usage = try Usage(given)
        var (accesses, reads): ([DynamoCall.Access], [ItemRead]) = ([], [])
        for action in try given.required("TransactItems").list(1...100) {
            let get: Parameters = try action.members().required("Get").members()
            let table: Int = accesses.add(DynamoCall.Access(table: try get.tableName(), reads: true))
            let key: Item = try get.required("Key").item()
            reads.append(ItemRead(table: table, key: key, projection: try ItemRead.projection(get), rate: 2))
        }
        return reading(accesses, count: reads.count, usage: usage) { [reads] _ in reads }
    }

    static func reading(
        _ accesses: [DynamoCall.Access], count: Int, usage: Usage,
        _ resolve: @escaping @Sendable ([Table]) throws(TableError) -> [ItemRead]
    ) -> Translation {
        Translation(accesses, itemCount: count) { tables throws(TableError) in
            let reads: [ItemRead] = try resolve(tables)
            let addresses: [ItemAddress] = try reads.map { read throws(TableError) in try read.address(in: tables) }
            guard Set(addresses).count == reads.count else { throw duplicates }
            return [.get(addresses)]
        } reply: { tables, results, json in
            let reads: [ItemRead] = try resolve(tables)
            try checkIsNotCancelled(results[0], count: reads.count)
            var usage: Usage = usage
            try json.objects("Responses", zip(reads, ItemRead.items(in: results[0], count: reads.count))) {
                $0.write("Item", try $1.0.item($1.1, in: tables, usage: &usage))
            }
            usage.write(for: tables, alsoAs: "ReadCapacityUnits", to: &json)
        }
    }

    static func write(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let usage: Usage = try Usage(given)
        var (accesses, writes, content): ([DynamoCall.Access], [ItemWrite], ByteBuffer) = ([], [], ByteBuffer())
        for action in try given.required("TransactItems").list(1...100) {
            let (kind, members): (ItemWrite.Kind, Parameters) = try action.members().one(
                of: ["ConditionCheck": .check, "Put": .put, "Update": .update, "Delete": .delete],
                in: "Each of TransactItems")
            if kind == .check { _ = try members.required("ConditionExpression") }
            if kind == .update { _ = try members.required("UpdateExpression") }
            let table: String = try members.tableName()
            var write: ItemWrite = try ItemWrite(kind, members, usage: usage)
            write.table = accesses.add(write.access(to: table))
            writes.append(write)
            content.pack(table, write.change)
            guard content.readableBytes <= packedByteLimit else { throw tooLarge }
        }
        guard writes.reduce(0, { $0 + $1.change.attributes.byteCount }) <= 4 << 20 else { throw tooLarge }
        let name: RequestName? = try name(given, content: content, from: origin)
        return writing(accesses, count: writes.count, as: name, usage: usage) { [writes] _ in writes }
    }

    static func name(_ given: Parameters, content: ByteBuffer, from origin: DynamoCall.Origin) throws(TableError)
        -> RequestName?
    {
        let token: String? = try given["ClientRequestToken"]?.text(1...36)
        let invocation: RequestName? = origin.names(of: "transaction", given)?[0]
        return token.map { origin.name(token: $0, content: content, in: invocation) } ?? invocation
    }

    static func writing(
        _ accesses: [DynamoCall.Access], count: Int, as name: RequestName?, usage: Usage,
        _ resolve: @escaping @Sendable ([Table]) throws(TableError) -> [ItemWrite]
    ) -> Translation {
        Translation(accesses, itemCount: count) { tables throws(TableError) in
            let writes: [ItemWrite] = try resolve(tables)
            let steps: [(item: ItemAddress, change: ItemChange)] = try writes.map { write throws(TableError) in
                try write.step(in: tables)
            }
            guard Set(steps.map(\.item)).count == steps.count else { throw duplicates }
            return [.write(steps, name: name)]
        } reply: { tables, results, json in
            let writes: [ItemWrite] = try resolve(tables)
            try checkIsNotCancelled(results[0], count: count, writes: writes)
            guard case .written(let reports, let isRepetition) = try results[0].get() else {
                throw Translation.mismatch
            }
            var usage: Usage = usage
            for (write, packed) in zip(writes, reports) where usage.isWanted {
                let (report, table): (ChangeReport, Table) = (try ChangeReport(packed: packed), tables[write.table])
                if isRepetition {
                    usage.read(report.units * 1024, from: table.schema.id, rate: 2)
                } else {
                    usage.add(report, in: table, rate: 2)
                }
            }
            let units: String = isRepetition ? "ReadCapacityUnits" : "WriteCapacityUnits"
            usage.write(for: tables, written: writes, alsoAs: units, to: &json)
        }
    }

    private static func checkIsNotCancelled(
        _ result: Result<OperationResult, TableFailure>, count: Int, writes: [ItemWrite] = []
    ) throws(DynamoReply) {
        let none: Reason = ("None", nil, nil)
        let reasons: [Reason]
        switch result {
        case .failure(.conflict(let places)):
            reasons = (0..<count).map {
                places.contains($0) ? ("TransactionConflict", DynamoReply.conflict, nil) : none
            }
        case .success(.rejected(let errors)):
            reasons = zip(errors, writes).map { error, write in
                guard let error else { return none }
                if write.isInsert, error.kind == .conditionFailed {
                    return ("DuplicateItem", StatementRequest.duplicate, error)
                }
                let code: String = error.kind == .conditionFailed ? "ConditionalCheckFailed" : "ValidationError"
                return (code, error.message, error)
            }
        default: return
        }
        let codes: String = reasons.map(\.code).joined(separator: ", ")
        let message: String = "Transaction cancelled, please refer cancellation reasons for specific reasons [\(codes)]"
        throw DynamoReply(error: "TransactionCanceledException") { json in
            json.write("Message", message)
            json.objects("CancellationReasons", reasons) { json, reason in
                json.write("Code", reason.code)
                json.write("Message", reason.message)
                json.write("Item", reason.error?.item)
            }
        }
    }
}

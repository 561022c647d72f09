import JSONText
import StateMachines
import TableEngine
import TableItems

/// `ExecuteStatement` and `ExecuteTransaction`.
enum StatementCalls {
    static func execute(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let (request, usage) = try (StatementRequest(given), Usage(given))
        let limit = try given["Limit"]?.integer(1...Int.max) ?? .max
        let token = try given["NextToken"].map(NextToken.init)
        if request.isRead { return SelectCall(request, limit: limit, token: token, usage: usage).translation }
        guard token == nil else { throw NextToken.mismatch }
        let name = origin.names(of: "statement", given)?[0]
        return Translation([request.access]) { tables throws(TableError) in
            [.write([try request.write(in: tables, usage: usage).step(in: tables)], name: name)]
        } reply: { tables, results, json in
            var usage = usage
            let item = try request.returnedItem(in: results[0], of: tables, usage: &usage)
            json.list("Items", item.map { [$0] } ?? []) { $0.write($1) }
            usage.write(for: tables[0], to: &json)
        }
    }

    static func transact(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let usage = try Usage(given)
        var (accesses, byteCount): ([DynamoCall.Access], Int) = ([], 0)
        let requests = try numbering(given.required("TransactStatements").list(1...100)) { entry throws(TableError) in
            let request = try StatementRequest(entry.members(), inTransaction: true)
            byteCount += request.byteCount
            guard byteCount <= TransactionCalls.packedByteLimit else { throw TransactionCalls.tooLarge }
            _ = accesses.add(request.access)
            return request
        }
        let name = try TransactionCalls.name(given, content: requests.map(\.digest).packed, from: origin)
        if try StatementRequest.areReads(requests, in: "ExecuteTransaction") {
            return TransactionCalls.reading(accesses, count: requests.count, usage: usage) {
                tables throws(TableError) in
                try numbering(requests) { request throws(TableError) in
                    try request.read(in: tables, for: "ExecuteTransaction")
                }
            }
        }
        var translation = TransactionCalls.writing(accesses, count: requests.count, as: name, usage: usage) {
            tables throws(TableError) in
            try numbering(requests) { request throws(TableError) in try request.write(in: tables, usage: usage) }
        }
        translation.write = { [write = translation.write] answer, json in
            json.write("Responses", literal: "[]")
            try write?(answer, &json)
        }
        return translation
    }

    /// Transforms the statements of a transaction, and names the one that has an error.
    private static func numbering<Old, New>(_ statements: [Old], _ transform: (Old) throws(TableError) -> New)
        throws(TableError) -> [New]
    {
        var results: [New] = []
        do {
            for statement in statements { results.append(try transform(statement)) }
        } catch {
            throw TableError(error.kind, "Validation failed in TransactStatements[\(results.count)]: \(error.message)")
        }
        return results
    }
}

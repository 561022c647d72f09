import JSONText
import StateMachines
import TableEngine
import TableItems

/// `BatchExecuteStatement`. Each statement has its own outcome, even if it is invalid or its table does not exist.
struct StatementBatch: Sendable {
    private static let operation: String = "BatchExecuteStatement"
    /// The codes that are not the name of their error without `Exception`.
    private static let codes: [String: String] = [
        "ValidationException": "ValidationError", "SerializationException": "ValidationError",
        "ThrottlingException": "ThrottlingError", "ServiceUnavailable": "InternalServerError",
        "InternalServerError": "InternalServerError",
    ]

    private let entries: [Result<StatementRequest, TableError>]
    private let areReads: Bool
    private let names: [RequestName]?
    private let isRetry: Bool
    private let usage: Usage

    static func execute(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let entries = try given.required("Statements").list(1...25).map { entry in
            Result { () throws(TableError) in try StatementRequest(entry.members()) }
        }
        let requests = entries.compactMap { try? $0.get() }
        let batch = try StatementBatch(
            entries: entries, areReads: StatementRequest.areReads(requests, in: operation),
            names: origin.names(of: "statements", given, count: entries.count), isRetry: origin.isRetry,
            usage: Usage(given))
        var translation = Translation(write: batch.write, itemCount: entries.count)
        for request in requests { _ = translation.accesses.add(request.access) }
        translation.request = .performOnExisting(tables: translation.accesses.map(\.table), batch.plan)
        return translation
    }

    private func plan(for tables: [Table]) throws(TableError) -> [TableOperation] {
        var (operations, items): ([TableOperation], [ItemAddress]) = ([], [])
        for (place, entry) in entries.enumerated() {
            do throws(TableError) {
                if areReads {
                    let item = try entry.get().read(in: tables, for: Self.operation).address(in: tables)
                    items.append(item)
                    operations.append(.get([item]))
                } else {
                    let step = try entry.get().write(in: tables, usage: usage).step(in: tables)
                    items.append(step.item)
                    operations.append(.write([step], name: names?[place]))
                }
            } catch {
                operations.append(.refuse(error))
            }
        }
        guard Set(items).count == items.count else { throw BatchCalls.duplicates }
        return operations
    }

    private func write(_ answer: TableAnswer?, to json: inout JSONWriter) throws {
        guard case .performed(let tables, let results) = answer, results.count == entries.count else {
            throw Translation.mismatch
        }
        try checkNeedsNoRetry(results)
        var usage = usage
        try json.objects("Responses", entries.indices) { json, place in
            do {
                let request = try entries[place].get()
                if (try? request.place(in: tables)) != nil { json.write("TableName", request.statement.table) }
                guard areReads else {
                    return json.write("Item", try request.returnedItem(in: results[place], of: tables, usage: &usage))
                }
                let stored = try ItemRead.items(in: results[place])[0]
                guard json.bytes.count <= BatchCalls.replyByteLimit else { throw TableFailure.noRoom }
                let read = try request.read(in: tables, for: Self.operation)
                json.write("Item", try read.item(stored, in: tables, usage: &usage))
            } catch let error as TableError {
                try Self.write(error: DynamoReply(error), to: &json)
            } catch let failure as TableFailure {
                try Self.write(error: DynamoReply(failure), to: &json)
            } catch let reply as DynamoReply {
                try Self.write(error: reply, to: &json)
            }
        }
        usage.write(for: tables, to: &json)
    }

    /// Fails the whole call if an SDK should repeat it: nothing was applied, or only a repetition can tell what was.
    /// Without names, a repetition would apply the other writes again.
    private func checkNeedsNoRetry(_ results: Translation.Results) throws(TableFailure) {
        var unapplied: [TableFailure] = []
        let isRepeatable = !areReads && names != nil
        for case .failure(let failure) in results {
            switch failure {
            case .unknown where isRepeatable: throw failure
            case .notApplied(let cause) where isRepeatable && isRetry: throw .unknown(cause)
            case .conflict where isRepeatable && isRetry: throw failure
            case .notApplied, .conflict: unapplied.append(failure)
            default: break
            }
        }
        if unapplied.count == results.count { throw unapplied[0] }
    }

    /// Writes the reply that a statement would have got alone as its error.
    private static func write(error reply: DynamoReply, to json: inout JSONWriter) throws {
        let (type, fields) = (reply.errorType ?? "", try Parameter(reply.body).members())
        json.object("Error") { json in
            json.write("Code", codes[type] ?? String(type.dropLast("Exception".count)))
            json.write("Message", literal: (fields["message"] ?? fields["Message"]).map { String(buffer: $0.json) })
            json.write("Item", literal: fields["Item"].map { String(buffer: $0.json) })
        }
    }
}

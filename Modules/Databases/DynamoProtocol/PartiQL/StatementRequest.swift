import Hashing
import JSONText
import StateMachines
import TableEngine
import TableItems

/// A statement with its options: alone, in a batch or in a transaction.
struct StatementRequest: Sendable {
    static let duplicate: String = "Duplicate primary key exists in table"
    private static let lengthLimit: Int = 8192
    private static let parameterByteLimit: Int = 2 << 20

    let statement: Statement
    /// A hash of its text, its parameters and what it returns on failure, however their JSON is spelled.
    let digest: UInt64
    /// The size of its text and its packed parameters.
    let byteCount: Int
    let rate: Double
    private let returnsItemOnFailure: Bool

    init(_ given: Parameters, inTransaction: Bool = false) throws(TableError) {
        var content = ByteBuffer(string: try given.required("Statement").text(1...Self.lengthLimit))
        var (values, valueBytes): ([Value], Int) = ([], 0)
        for parameter in try given["Parameters"]?.list(0...Self.lengthLimit) ?? [] {
            let value = try parameter.value()
            valueBytes += value.byteCount
            guard valueBytes <= Self.parameterByteLimit else {
                throw .validation("Parameters cannot be larger than 2 MB")
            }
            values.append(value)
        }
        var parsed = try Statement(parsing: content, parameters: values)
        parsed.table = try Parameter(ByteBuffer(), named: parsed.table).nameAsTable()
        if inTransaction, parsed.returned != .nothing {
            throw .validation("RETURNING clause is not supported in ExecuteTransaction.")
        }
        if !inTransaction, parsed.action == .check {
            throw .validation("EXISTS can only be used in ExecuteTransaction")
        }
        (statement, rate) = (parsed, inTransaction ? 2 : try Usage.readRate(given))
        returnsItemOnFailure = try ItemWrite.returnsItemOnFailure(given)
        content.pack(values, returnsItemOnFailure)
        (digest, byteCount) = (Murmur3.hash128(content).0, content.readableBytes)
    }

    var isRead: Bool { statement.action == nil }
    var isInsert: Bool { statement.action == .put }

    /// The grants that it needs. Each write has a condition, whose outcome can tell something about the stored item.
    var access: DynamoCall.Access {
        DynamoCall.Access(table: statement.table, reads: true, writes: !isRead && statement.action != .check)
    }

    /// Returns whether some statements are reads, and throws if only a part of them are.
    static func areReads(_ requests: [StatementRequest], in operation: String) throws(TableError) -> Bool {
        if requests.allSatisfy(\.isRead) { return true }
        guard requests.contains(where: \.isRead) else { return false }
        throw .validation("\(operation) does not support both read and write statements in the same request")
    }

    func place(in tables: [Table]) throws(TableError) -> Int {
        if let place = tables.firstIndex(where: { $0.schema.name == statement.table }) { return place }
        throw TableError(.notFound, "Requested resource not found")
    }

    func read(in tables: [Table], for operation: String) throws(TableError) -> ItemRead {
        let table = try place(in: tables)
        guard let key = statement.key(in: tables[table].schema.key) else {
            throw .validation("Select statements within \(operation) must specify the primary key in the where clause.")
        }
        return ItemRead(
            table: table, key: key, projection: statement.projection, rate: rate, filter: statement.condition)
    }

    func write(in tables: [Table], usage: Usage) throws(TableError) -> ItemWrite {
        let table = try place(in: tables)
        var change = try statement.change(in: tables[table].schema.key)
        (change.returnsItemOnFailure, change.measuresIndexes) = (returnsItemOnFailure, usage.isWanted)
        return ItemWrite(change, table: table, isInsert: isInsert)
    }

    /// Returns what its write has returned, and counts the capacity. Throws the error of the write.
    func returnedItem(in result: Result<OperationResult, TableFailure>, of tables: [Table], usage: inout Usage) throws
        -> Item?
    {
        do {
            let report = try ItemWrite.report(in: result)
            // A table can be deleted in the course of a batch.
            if let table = try? place(in: tables) { usage.add(report, in: tables[table]) }
            return report.values == Item() ? nil : report.values
        } catch let error as TableError where isInsert && error.kind == .conditionFailed {
            throw DynamoReply(error: "DuplicateItemException") {
                $0.write("message", Self.duplicate)
                $0.write("Item", error.item)
            }
        }
    }
}

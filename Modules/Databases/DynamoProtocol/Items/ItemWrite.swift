import Hashing
import StateMachines
import TableEngine
import TableItems

/// A change of an item: alone, in a batch or in a transaction.
struct ItemWrite: Sendable {
    enum Kind: String {
        case put, delete, update, check
    }

    /// The place of its table among those of the request.
    var table: Int = 0
    var change: ItemChange
    /// Whether a failed condition is reported as a duplicate item.
    private(set) var isInsert: Bool = false

    init(_ change: ItemChange, table: Int, isInsert: Bool) {
        (self.change, self.table, self.isInsert) = (change, table, isInsert)
    }

    init(_ kind: Kind, _ given: Parameters, usage: Usage) throws(TableError) {
        let attributes: Item = try given.required(kind == .put ? "Item" : "Key").item()
        let expressions: Expressions = try Expressions(
            given, kind == .update ? [.update: "AttributeUpdates", .condition: "Expected"] : [.condition: "Expected"])
        let action: ItemChange.Action =
            switch kind {
            case .put: .put
            case .delete: .delete
            case .check: .check
            case .update: if let update = expressions.update { .update(update) } else { .update(try Update([])) }
            }
        change = ItemChange(action, attributes, if: expressions.condition)
        change.returnsItemOnFailure = try Self.returnsItemOnFailure(given)
        change.measuresIndexes = usage.isWanted
    }

    static func returnsItemOnFailure(_ given: Parameters) throws(TableError) -> Bool {
        try given["ReturnValuesOnConditionCheckFailure"]?.choice(["ALL_OLD": true, "NONE": false]) ?? false
    }

    /// Returns the grants that it needs. It reads if its reply can tell something about the stored item.
    func access(to name: String) -> DynamoCall.Access {
        let isBlind: Bool = (change.action == .put || change.action == .delete) && change.condition == nil
        return DynamoCall.Access(table: name, reads: !isBlind || change.returned != .nothing, writes: !change.isCheck)
    }

    func step(in tables: [Table]) throws(TableError) -> (item: ItemAddress, change: ItemChange) {
        (ItemAddress(table: table, key: try change.key(in: tables[table].schema)), change)
    }

    /// Returns the report of an operation with one change, or throws its error.
    static func report(in result: Result<OperationResult, TableFailure>) throws -> ChangeReport {
        switch try result.get() {
        case .written(let reports, _) where reports.count == 1: return try ChangeReport(packed: reports[0])
        case .rejected(let errors) where errors.count == 1: throw errors[0] ?? Translation.mismatch
        default: throw Translation.mismatch
        }
    }
}

extension DynamoCall.Origin {
    /// Returns the names that the writes of a request have in each attempt of an SDK, by their places.
    func names(of operation: String, _ given: Parameters, count: Int = 1) -> [RequestName]? {
        guard let invocation else { return nil }
        let (high, low): (UInt64, UInt64) = Murmur3.hash128(given.json)
        return (0..<count).map { place in
            RequestName(
                digest: digest { $0.pack(invocation, operation, high, low, place) }, .invocation(isRetry: isRetry))
        }
    }

    func name(token: String, content: ByteBuffer, in invocation: RequestName?) -> RequestName {
        RequestName(
            digest: digest { $0.pack(token) }, .token(content: Murmur3.hash128(content).0, invocation: invocation))
    }

    private func digest(_ write: (inout ByteBuffer) -> Void) -> ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer(capacity: 128)
        write(&bytes)
        let (high, low): (UInt64, UInt64) = Murmur3.hash128(bytes)
        bytes.clear()
        bytes.pack(high, low)
        // Not hashed, because collisions of Murmur3 can be made.
        bytes.writeString(caller)
        return bytes
    }
}

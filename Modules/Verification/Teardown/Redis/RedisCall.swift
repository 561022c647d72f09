import StateMachines

/// A command or a transaction at the atomic Redis port or on a table, and how it has ended.
struct RedisCall: Equatable, Sendable, CustomStringConvertible {
    /// What a call does. Records have the raw values.
    enum Action: UInt8, Sendable {
        /// Appends the job `number` to the queue.
        case push
        /// Waits for a job, and removes it.
        case pop
        /// Waits for a job, and moves it to the list of taken jobs.
        case move
        /// Makes the transfer `number`, and appends that number to the journal.
        case transferByMulti, transferByScript
        /// Reads all balances at once.
        case readAccounts
        /// Reads a page of a list, from the index `number` on; of a table's journal, from that transfer on.
        case readWaiting, readTaken, readJournal
        /// Makes the transfer `number` on a table, and counts it in the journal.
        case transferByTransaction
        /// Adds 1 to the counter of a table, or reads it. The reply has its value.
        case increment, readCounter
    }

    /// How a call has ended. Records have the raw values.
    enum Outcome: UInt8, Sendable {
        case done, notApplied, unknown
        /// The reply is not one that a correct command can get.
        case unexpected
    }

    var action: Action
    var number: Int = 0
    var database: Int = 0
    var node: Int = 0
    var outcome: Outcome = .done
    /// The jobs, transfers or balances in the reply.
    var values: [Int] = []
    /// Why the call was not done.
    var reason: String = ""

    /// The read that continues this one, if more may follow its values.
    var nextPage: RedisCall? {
        guard values.count >= Self.pageLength, let last: Int = values.last else { return nil }
        let start: Int = TestTable(database) == nil ? number + Self.pageLength : last + 1
        return RedisCall(action: action, number: start, database: database)
    }

    var description: String {
        let result: String = outcome == .done ? "\(values.prefix(16))" : reason
        return "\(action) \(number) in database \(database) at \(TestHost.name(of: node)): \(outcome) \(result)"
    }
}

// Action and outcome as one byte each; number, database, node and the count of values as varints; the values as two's
// complement; the reason.
extension RedisCall {
    private static let limit: Int = 1 << 16

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(action.rawValue)
        buffer.writeInteger(outcome.rawValue)
        for field in [number, database, node, values.count] { buffer.writeVarint(UInt64(field)) }
        for value in values { buffer.writeInteger(Int64(value)) }
        buffer.writePrefixed(String(reason.prefix(Self.limit / 4)))
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let action: Action = Action(rawValue: try buffer.decodeInteger("action")),
            let outcome: Outcome = Outcome(rawValue: try buffer.decodeInteger("outcome"))
        else { throw .invalid("Redis call") }
        self.init(action: action, outcome: outcome)
        number = try buffer.decodeCount(limit: .max, "number")
        database = try buffer.decodeCount(limit: Self.limit, "database")
        node = try buffer.decodeCount(limit: Self.limit, "node")
        for _ in 0..<(try buffer.decodeCount(limit: Self.limit, "values")) {
            let value: Int64 = try buffer.decodeInteger("value")
            values.append(Int(value))
        }
        reason = try buffer.decodePrefixedString(limit: Self.limit, "reason")
    }
}

extension [RedisCall] {
    /// Returns the values in all replies to an action.
    func values(of action: RedisCall.Action) -> [Int] { filter { $0.action == action }.flatMap(\.values) }
}

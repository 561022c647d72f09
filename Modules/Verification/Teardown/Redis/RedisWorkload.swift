import Histories

/// What further clients do at the atomic Redis port, or on tables.
package enum RedisWorkload: String, CaseIterable, Sendable {
    /// Producers push jobs, and workers wait for them.
    case jobs
    /// Clients move amounts between accounts, and read all accounts.
    case transfers
    /// The same with the transactions of tables.
    case tableTransfers = "table-transfers"
    /// Clients add to a number in an item.
    case tableCounter = "table-counter"

    /// The number of accounts in a database.
    static let accountCount: Int = 8

    /// The databases that the workload has to itself. A ``TestTable`` counts as one.
    var databases: Range<Int> {
        switch self {
        case .jobs: 0..<3
        case .transfers: 3..<5
        case .tableTransfers: 16..<18
        case .tableCounter: 18..<20
        }
    }

    /// What is read from each database after the clients have stopped.
    var finalReads: [RedisCall.Action] {
        switch self {
        case .jobs: [.readWaiting, .readTaken]
        case .transfers, .tableTransfers: [.readJournal, .readAccounts]
        case .tableCounter: [.readCounter]
        }
    }

    /// Returns what each client of a database does.
    func clients(of database: Int) -> [RedisCall.Action] {
        switch self {
        // A pop without a reply excuses the loss of a job, so only one database has pops.
        case .jobs: [.push, .push, .move, database == 0 ? .pop : .move]
        case .transfers: [.transferByMulti, .transferByScript, .readAccounts]
        case .tableTransfers: [.transferByTransaction, .transferByTransaction, .readAccounts]
        case .tableCounter: [.increment, .increment]
        }
    }
}

extension Invariant {
    static let noJobLost: Invariant = Invariant(
        "noJobLost", "an acknowledged job is delivered, or is still in its queue")
    static let noJobTwice: Invariant = Invariant("noJobTwice", "no job is delivered or stored twice")
    static let noJobInvented: Invariant = Invariant(
        "noJobInvented", "no job appears that was refused, or never pushed")
    static let sumIsKept: Invariant = Invariant("sumIsKept", "every read of all accounts has the same sum")
    static let transfersApplyOnce: Invariant = Invariant(
        "transfersApplyOnce", "an acknowledged transfer is applied once, and a refused one never")
    static let incrementsApplyOnce: Invariant = Invariant(
        "incrementsApplyOnce", "an acknowledged increment counts once, an unknown one at most once, a refused one never"
    )
}

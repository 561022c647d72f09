import NIOCore
import NodeMetrics
import RedisCommands
import RowGroups

/// What the metrics need to know of a command of the atomic port, from when it is parsed until it leaves the pipeline.
struct CommandTally {
    private let metrics: MetricsRecorder
    private let began: NIODeadline = .now()
    private var database: Int?
    private var isWrite: Bool = false
    /// Whether it may wait for a value. Nobody can tell that wait from its latency, so it has no duration.
    private var mayBlock: Bool = false
    /// How it counts if it does not succeed. Whoever fails it says so, because a script can return any error's text.
    var blame: CallOutcome = .error

    /// Begins the tally of a command. If that is rejected already, it counts for the selected database.
    init(of command: PendingCommand, selected: Int, in metrics: MetricsRecorder) {
        self.metrics = metrics
        if command.reply?.isError == true { database = selected }
        if let operation = command.databaseOperation { note(operation) }
    }

    mutating func note(_ operation: DatabaseOperation) {
        // The rounds of INFO, CONFIG and FLUSHALL visit all databases.
        let isWatch = if case .watch = operation.step.work { true } else { false }
        guard operation.next == nil || isWatch else { return }
        database = operation.step.database
        isWrite = operation.isWrite
        mayBlock = operation.patience != nil
    }

    /// Counts the command. A client may leave one that blocks, but has given up on any other that has no reply.
    func finish(with reply: Reply?) {
        let hasFailed = reply?.isError ?? !mayBlock
        metrics.record(
            command: hasFailed ? blame : .ok, in: database, isWrite: isWrite,
            nanoseconds: mayBlock ? nil : (NIODeadline.now() - began).nanoseconds)
    }
}

extension CallOutcome {
    /// Creates the outcome of a command that was not applied.
    init(of failure: GroupFailure) {
        self =
            switch failure.kind {
            case .busy: .throttled
            case .tooLarge, .invalid, .withdrawn: .error
            case .unavailable, .damaged, .expired, .full: .failed
            }
    }
}

import RowGroups

/// What the commands of the atomic port may use at one node. Sizes are in bytes.
package struct DatabaseLimits: Sendable {
    /// The highest limit for new strings and elements.
    package static let highestValueBytes: Int = 32 << 20
    /// The size of a string or an element that any node can read, move and restore, whatever its settings.
    package static let storedBytes: Int = 40 << 20
    package static let standardTime: Duration = .seconds(60)
    /// What a refusal says about the limits that follow from ``stepBytes``.
    package static let stepAdvice: String = "the limit grows with --memory-limit, up to 4GiB"

    /// The size of a new string or element.
    package private(set) var valueBytes: Int
    /// The size of an element in a transaction. That is how a worker puts aside a job that it has taken, with a
    /// wrapper, and perhaps from a runner that had more memory.
    private(set) var wrappedBytes: Int
    /// The size of a command, of a reply, and of what a script passes at once.
    package private(set) var stepBytes: Int = GroupLimits.messageBytes
    /// The memory of the commands of a transaction, each of which takes far more than its arguments.
    package private(set) var transactionBytes: Int = GroupLimits.messageBytes
    /// The size of all commands that are in progress at the port, and of those for one database.
    package private(set) var queueBytes: Int = 0
    /// The processor time of a step.
    private(set) var time: Duration
    let clocks: Stopwatches
    /// The limits of the shared port.
    let shared: (valueBytes: Int, time: Duration)

    /// Creates limits that equal those of the shared port.
    package init(valueBytes: Int, time: Duration, clocks: Stopwatches = .system) {
        self.valueBytes = valueBytes
        self.time = time
        self.clocks = clocks
        wrappedBytes = Self.wrapped(valueBytes)
        shared = (valueBytes, time)
    }

    /// Returns the limits for the atomic port's own settings. Without a size, that follows from the node's memory.
    package func raised(valueBytes chosen: Int?, time: Duration, memory: Int) -> DatabaseLimits {
        let share = min(memory / 32, 4 * Self.highestValueBytes)
        var limits = self
        limits.time = time
        limits.valueBytes = chosen ?? max(share / 4, valueBytes)
        limits.wrappedBytes = Self.wrapped(chosen ?? Self.highestValueBytes)
        // Celery stores and publishes a result in one transaction.
        limits.stepBytes = Self.wrapped(max(share, stepBytes, 2 * limits.valueBytes))
        limits.transactionBytes = max(3 * share, limits.stepBytes)
        limits.queueBytes = min(memory / 16, 1 << 30)
        return limits
    }

    /// The limits for expiry and copies, which a low limit for scripts must not prevent.
    var forUpkeep: DatabaseLimits {
        var limits = self
        limits.time = max(time, Program.standardTimeLimit)
        return limits
    }

    /// The limits for a step that is `brief`.
    var forBriefReply: DatabaseLimits {
        var limits = self
        limits.stepBytes = GroupLimits.messageBytes
        return limits
    }

    /// The flags that a refusal for ``valueBytes`` names.
    package var valueSetting: String {
        valueBytes == shared.valueBytes
            ? "--max-value-size or --redis-atomic-value-size" : "--redis-atomic-value-size"
    }

    /// The flags that a refusal for the time names.
    var timeSetting: String {
        time == shared.time ? "--script-time-limit or --redis-atomic-time-limit" : "--redis-atomic-time-limit"
    }

    /// Makes room for such steps in the limits of a database's batch.
    package func widen(_ group: inout GroupLimits) {
        group.messageBytes = GroupLimits.largestMessageBytes
        group.programBytes = max(4 * stepBytes, 3 * Self.storedBytes)
        group.programAdvice = Self.stepAdvice
    }

    /// Returns a size with room for framing, or for what a worker adds to a job.
    static func wrapped(_ byteCount: Int) -> Int { byteCount + byteCount / 16 }
}

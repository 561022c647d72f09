import RowGroups
import StateMachines

/// What a step has done to the keys, from which a full store tells workers from producers.
struct StepConduct {
    private enum Change {
        case pop, removalOfMembers, other
    }

    /// What each kind of bookkeeping may add for a job. Locks and results get more, because they go by themselves.
    private static let bytesPerJob: (lasting: Int, expiring: Int) = (256, 4 << 10)
    /// Numbers of arguments tell a lock from another `SET`. Higher ones only count elements.
    private static let argumentLimit: Int = 6

    /// The entries of streams that consumers have got or finished.
    var jobs: Int = 0
    /// By how many elements each list, set or sorted set has grown. One that has shrunk has given out jobs.
    private var lengthChanges: [ByteBuffer: Int] = [:]
    /// The sets and sorted sets that have got members. A step that also removes some is trimming them.
    private var refilledSets: Set<ByteBuffer> = []
    /// What all changes of values have in common; `nil` without any.
    private var change: Change?
    private var hasExpiringKey: Bool = false
    private var hasWrittenBack: Bool = false
    private var passesJobOn: Bool = false
    /// The name of a lasting queue that has become longer.
    private var queue: ByteBuffer?
    /// They are noted only while the store is full.
    private var commands: Set<String> = []

    mutating func note(command name: String, arguments: [ByteBuffer]) {
        commands.insert("\(name)/\(min(arguments.count, Self.argumentLimit))")
        if name == "lpush", arguments.count == 3, Self.isSentByCeleryJob(arguments[2]) { passesJobOn = true }
    }

    /// Celery sends a retry, or the next job of a chain, over another connection than the pop, and drops the job if
    /// that fails. Only the header `parent_id` tells it from a producer's message, in which that is null.
    private static func isSentByCeleryJob(_ message: ByteBuffer) -> Bool {
        message.readableBytesView.starts(with: #"{"body": ""#.utf8)
            && message.readableBytesView.firstRange(of: #"", "parent_id": ""#.utf8) != nil
    }

    mutating func noteChange(by event: String) {
        guard change != .other else { return }
        let next: Change =
            event == "rpop" ? .pop : event == "srem" || event.hasPrefix("zrem") ? .removalOfMembers : .other
        change = change == nil || change == next ? next : .other
    }

    mutating func noteLength(of name: ByteBuffer, changedBy added: Int, isList: Bool) {
        lengthChanges[name, default: 0] += added
        if added > 0, !isList { refilledSets.insert(name) }
    }

    mutating func noteLongerQueue(named name: ByteBuffer) { queue = queue ?? name }

    /// Celery pops a job, and then stores it over another connection. Only the hash's name tells that from new data.
    mutating func noteLongerHash(named name: ByteBuffer) {
        if name.readableBytesView.reversed().starts(with: "unacked".utf8.reversed()) { hasWrittenBack = true }
    }

    mutating func noteExpiry(of name: ByteBuffer) {
        hasExpiringKey = true
        if queue == name { queue = nil }
    }

    /// Returns what the step is for. A client that holds a job may put it into a queue, since it would be lost.
    func purpose(holdingJob: Bool) -> ProgramPurpose {
        var jobs = self.jobs
        for (name, added) in lengthChanges where added < 0 && !refilledSets.contains(name) { jobs -= added }
        if change == .pop, jobs == 1 { return .pop }
        if change == .removalOfMembers { return .release(members: jobs) }
        if jobs > 0 || change == nil { return .work(jobs: jobs) }
        if passesJobOn, commands.count == 1 { return .work(jobs: 0) }
        if queue != nil, !holdingJob { return .enqueue }
        if hasWrittenBack { return .writeBack }
        if commands.isEmpty { return .data }
        let kind = commands.sorted().joined(separator: " ")
        return hasExpiringKey
            ? .bookkeeping(kind: kind + " expiring", bytesPerJob: Self.bytesPerJob.expiring)
            : .bookkeeping(kind: kind, bytesPerJob: Self.bytesPerJob.lasting)
    }
}

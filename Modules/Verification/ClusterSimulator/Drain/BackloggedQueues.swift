import Histories
import RedisCommands
import RowGroups
import StateMachines

/// The producers and workers of a ``DrainDrill``. They send what the usual libraries do, with transactions in place of
/// scripts. Commas separate the commands of a transaction.
final class BackloggedQueues {
    private static let jobs: ClosedRange<Int> = 1...5
    /// The number of writes within which a full store has to refuse one.
    private static let floodLimit: Int = 150
    private static let payload: String = String(repeating: "j", count: 1000)
    /// It is larger than a head, so that it needs a page.
    private static let surplus: String = String(repeating: "s", count: 3000)

    private let cluster: ScriptedCluster
    private let groups: WorldGroups
    private var requestCount: Int = 0

    init(in cluster: ScriptedCluster, on groups: WorldGroups) {
        self.cluster = cluster
        self.groups = groups
    }

    func fill() throws(Violation) {
        let job = Self.payload
        try require(
            "XGROUP CREATE stream group 0 MKSTREAM, RPUSH tiny" + String(repeating: " t", count: Self.floodLimit))
        for id in Self.jobs {
            try require("RPUSH moved \(job), RPUSH popped \(job), XADD stream \(id) job \(job)")
            try require("RPUSH ids \(id), HSET job:\(id) data \(job)")
        }
    }

    func produceUntilRefused() throws(Violation) {
        try flood { _ in "RPUSH surplus \(Self.surplus)" }
        try flood { "SET surplus:\($0) \(Self.surplus)" }
    }

    func workOff() throws(Violation) {
        for id in Self.jobs {
            try require(.watch(DatabaseClients.words("missing:\(id)")), named: "WATCH")
            for line in Self.steps(ofJob: id) {
                let producer = id.isMultiple(of: 2) ? "RPUSH surplus" : "SET late:\(requestCount)"
                send(Self.work("\(producer) \(Self.surplus)")) { _ in }
                try require(line)
            }
            cluster.run(for: 1000)
        }
        try require(Self.work("SETEX result 500 done"), named: "the first result in an empty database", in: 1)
        let left = try require("EXISTS moved running popped unacked ids active, XLEN stream")
        guard left == .array([.integer(0), .integer(0)]) else {
            throw Violation(.fullStoresDrain, "the workers have left jobs: \(left)")
        }
    }

    /// Uses up all that workers may have of the reserve.
    func keepResultsUntilRefused() throws(Violation) {
        try flood { "LPOP tiny, SET kept:\($0) " + String(repeating: Self.surplus, count: 4) }
    }

    func clear() throws(Violation) {
        for line in ["LMOVE tiny running LEFT RIGHT", "LREM running 1 t", "DEL tiny", "FLUSHDB"] { try require(line) }
    }

    private static func steps(ofJob id: Int) -> [String] {
        [
            "SET mutex:\(id) token NX PX 300000",
            "SADD workers \(id), HSET worker:\(id) beat 1, EXPIRE worker:\(id) 480",
            "BLMOVE moved running LEFT RIGHT 1", "LREM running 1 \(payload)",
            "XREADGROUP GROUP group first COUNT 1 STREAMS stream >", "XAUTOCLAIM stream group second 0 0",
            "XACK stream group \(id), XDEL stream \(id)",
            // Celery
            "BRPOP popped 1", "ZADD index 1 \(id), HSET unacked \(id) \(payload)",
            "ZREM index \(id), HDEL unacked \(id)",
            "SETEX result:\(id) 86400 done",
            // BullMQ and RQ
            "LMOVE ids active LEFT LEFT, SET lock:\(id) token PX 30000, XADD events * event active",
            "DEL lock:\(id), LREM active 1 \(id), ZADD completed 1 \(id), HSET job:\(id) result \(payload)",
            "EXPIRE job:\(id) 500",
        ]
    }

    private static func work(_ line: String) -> DatabaseStep.Work {
        let calls = line.split(separator: ",").map { Program.Step.command(DatabaseClients.words(String($0))) }
        return calls.count == 1 ? .call(calls[0]) : .transaction(calls, watching: [], stamps: [])
    }

    private func flood(_ line: (Int) -> String) throws(Violation) {
        var last: GroupOutcome?
        for number in 0..<Self.floodLimit {
            last = outcome(of: Self.work(line(number)), in: 0)
            if case .notApplied(let failure) = last, failure.kind == .full { return }
        }
        throw Violation(
            .reserveIsKept, "a full store never refuses \(line(0).prefix(30)); at last: \(String(describing: last))")
    }

    @discardableResult
    private func require(_ line: String) throws(Violation) -> Reply {
        try require(Self.work(line), named: String(line.prefix(60)))
    }

    @discardableResult
    private func require(_ work: DatabaseStep.Work, named name: String, in database: Int = 0) throws(Violation) -> Reply
    {
        let result = outcome(of: work, in: database)
        guard case .done(let bytes) = result, let output = try? StepOutput.all(in: bytes).first else {
            throw Violation(.fullStoresDrain, "\(name) ends with \(String(describing: result))")
        }
        if case .error(let text) = output.reply { throw Violation(.fullStoresDrain, "\(name) fails: \(text)") }
        return output.reply
    }

    private func outcome(of work: DatabaseStep.Work, in database: Int) -> GroupOutcome? {
        var result: GroupOutcome?
        send(work, to: database) { result = $0 }
        cluster.run(for: 20_000, step: 20) { result != nil }
        return result
    }

    private func send(_ work: DatabaseStep.Work, to database: Int = 0, then next: @escaping (GroupOutcome) -> Void) {
        var program = ByteBuffer()
        DatabaseStep(work, in: database).encode(into: &program)
        requestCount += 1
        groups.perform(
            GroupRequest(program: program), on: DatabaseStep.groups[database], at: requestCount % 3, then: next)
    }
}

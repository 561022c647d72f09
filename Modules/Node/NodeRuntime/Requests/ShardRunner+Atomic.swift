import Consensus
import NIOCore
import NodeMetrics
import NodeRequests
import RPC
import RPCFraming
import StateMachines

/// What the atomic operations of a shard have for the store and for other shards, until the end of the batch.
struct AtomicDriver {
    var tasks: [RegisterTask] = []
    private(set) var hasMail = false
    /// All shards of the node, with the events for each. Empty before the start and after the stop.
    private var shards: [(runner: ShardRunner, mail: [AtomicEvent])] = []
    private(set) var control: ControlRunner?

    var shardCount: Int { max(shards.count, 1) }

    mutating func connect(to runners: [ShardRunner], control: ControlRunner) {
        shards = runners.map { ($0, []) }
        self.control = control
    }

    mutating func post(_ event: AtomicEvent, to shard: Int) {
        guard shards.indices.contains(shard) else { return }
        shards[shard].mail.append(event)
        hasMail = true
    }

    /// Passes the events to their shards, with one switch of threads for each.
    mutating func deliverMail() {
        hasMail = false
        for index in shards.indices where !shards[index].mail.isEmpty {
            shards[index].runner.handle(shards[index].mail)
            shards[index].mail = []
        }
    }
}

extension ShardRunner: RegisterClient {
    /// Handles events from any thread, as one batch.
    func handle(_ events: [AtomicEvent]) {
        if isSubmitting {
            for index in events.indices { self.events.emit(.atomic(events[index])) }
            return
        }
        let posted: Instant = Clock.now()
        eventLoop.execute {
            if case .committed = events.first { self.storage.note(lag: posted.nanoseconds(to: Clock.now())) }
            for index in events.indices { self.add(.atomic(events[index])) }
            self.finishBatchSoon()
        }
    }

    func carryOut(atomic effect: AtomicEffect) {
        switch effect {
        case .submit(let submission):
            atomics.post(.submitted(submission), to: submission.shard(of: atomics.shardCount))
        case .respond(let response, let origin):
            atomics.post(.responded(response, to: origin), to: origin.shard)
        case .send(let exchange, let node, let call):
            let outcome = peers?.send(to: node, kind: .consensus, requestID: call.rawValue) {
                exchange.encode(into: &$0)
            }
            if outcome != .queued { events.emit(.atomic(.answered(call, .abstains))) }
        case .answer(let answer, let caller):
            guard case .connection(let id, let requestID) = caller, let connection = inbound[id] else { return }
            if connection.reply(kind: .consensus, requestID: requestID, { buffer in answer.encode(into: &buffer) }) {
                flushLater(connection)
            }
        case .store(let task):
            atomics.tasks.append(task)
        case .run(let run, let call):
            if let result = storage.programs.performQuickly(run) { return events.emit(.atomic(.ran(call, result))) }
            storage.programs.perform(run) { self.handle([.ran(call, $0)]) }
        case .storeHasForgotten(let count):
            atomics.control?.storeHasForgotten(count)
        case .countAttempt(let isRetry):
            observers.count(.atomicAttempt)
            if isRetry { observers.count(.atomicConflict) }
        }
    }

    func submitRegisterTasks() {
        let tasks = atomics.tasks
        atomics.tasks = []
        atomics.tasks.reserveCapacity(tasks.count)
        for rejection in submit({ storage.submit(tasks, from: self) }) { events.emit(.atomic(rejection)) }
    }
}

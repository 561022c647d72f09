import ConnectionAdmission
import DynamoProtocol
import NIOCore
import NodeGate
import NodeMetrics
import NodeRequests
import Ring
import RowGroups
import StateMachines
import TableEngine

/// Drives the `TablePlane` of one event loop. Its steps go to the ``GroupDriver``s of their groups.
// Unchecked, because its variables are only used on that event loop, as it asserts. Other threads use the inbox.
final class TableDriver: @unchecked Sendable {
    typealias Completion = @Sendable (TableOutcome) -> Void

    /// Keeps the drivers of a node from repeating each other's lines in the log.
    struct Warnings {
        let collisions: LogThrottle = LogThrottle(interval: .seconds(600))
        let disks: LogThrottle = LogThrottle(interval: .seconds(600))
        let shards: LogThrottle = LogThrottle(interval: .seconds(600))
    }

    private enum Input: Sendable {
        case request(TableRequest, Completion)
        case event(TableEvent)
        indirect case view(ClusterView)
    }

    private let inbox: Inbox<Input>
    private let eventLoop: any EventLoop
    private let observers: NodeObservers
    private let plane: TablePlane
    private let replies: TableReplies
    private let warnings: Warnings
    private var groups: GroupRouter?
    private var effects: Effects<TableEffect> = Effects()
    private var clients: [UInt64: Completion] = [:]
    private var lastClient: UInt64 = 0
    private var timer: DeadlineTimer = DeadlineTimer()

    init(
        on eventLoop: any EventLoop, observers: NodeObservers, unread: UnreadAnswers, pool: OutputPool,
        shardCount: Int, warnings: Warnings
    ) {
        self.observers = observers
        self.eventLoop = eventLoop
        self.warnings = warnings
        inbox = Inbox(on: eventLoop)
        var limits = TableLimits()
        limits.replyBytes = unread.limit
        limits.shardCount = shardCount
        plane = TablePlane(limits: limits, pool: pool, seed: .random(in: 0 ... .max))
        replies = TableReplies(unread: unread, smallBytes: limits.smallOutputBytes)
    }

    // MARK: - From any thread

    func start(with groups: GroupRouter) {
        eventLoop.execute {
            self.groups = groups
            self.takeTurn()
        }
    }

    /// Serves a request. Calls `completion` once, on the event loop that is given.
    func perform(_ request: TableRequest, on eventLoop: any EventLoop, completion: @escaping Completion) {
        let reply: Completion = { [replies] in replies.pass($0, on: eventLoop, to: completion) }
        if !post(.request(request, reply)) { reply(.failure(.notApplied(GroupDriver.stopped))) }
    }

    func receive(_ event: TableEvent) { post(.event(event)) }

    func receive(_ view: ClusterView) { post(.view(view)) }

    /// Gives each request its outcome.
    func stop() async {
        try? await eventLoop.submit {
            self.timer.cancel()
            self.groups = nil
            for case .request(_, let reply) in self.inbox.close() { reply(.failure(.notApplied(GroupDriver.stopped))) }
            for reply in exchange(&self.clients, with: [:]).values { reply(.failure(.unknown(GroupDriver.stopped))) }
        }.get()
    }

    @discardableResult
    private func post(_ input: Input) -> Bool { inbox.post(input) { self.takeTurn() } }

    // MARK: - On the event loop

    private func takeTurn() {
        eventLoop.assertInEventLoop()
        guard let groups else { return }
        let now: Instant = Clock.now()
        plane.note(unreadBytes: replies.unread.byteCount)
        for input in inbox.takeAll() {
            handle(input, at: now)
            carryOutEffects(through: groups, at: now)
            // The outputs of an operation that has ended have left the budget, and are unread replies now.
            plane.note(unreadBytes: replies.unread.byteCount)
        }
        plane.expire(at: now, into: &effects)
        carryOutEffects(through: groups, at: now)
        timer.arm(at: plane.nextDeadline, now: now, on: eventLoop) {
            self.timer.cancel()
            self.takeTurn()
        }
    }

    private func handle(_ input: Input, at now: Instant) {
        switch input {
        case .request(let request, let completion):
            lastClient += 1
            clients[lastClient] = completion
            plane.receive(.requested(request, client: lastClient), at: now, into: &effects)
        case .event(let event):
            plane.receive(event, at: now, into: &effects)
        case .view(let view):
            warnIfDisksDiffer(among: view.ring.members, at: now)
        }
    }

    private func warnIfDisksDiffer(among members: [Member], at now: Instant) {
        guard members.contains(where: { $0.effectiveState.isInRing && $0.supports(.encryptedDisks) }),
            let objection = ClusterDisks(of: members).objection, warnings.disks.admitLine(at: now)
        else { return }
        observers.log?.note(undeclaredDisks: objection)
    }

    private func carryOutEffects(through groups: GroupRouter, at now: Instant) {
        effects.drain { effect in
            switch effect {
            case .reply(let outcome, let client): clients.removeValue(forKey: client)?(outcome)
            case .endVisit(let group, let result): groups.upkeep.receive(.visited(result, group: group.name))
            case .reportTriggers(let triggers, let group): groups.upkeep.note(triggers, in: group, at: now)
            case .reportCollision(let table):
                observers.count(.invocationCollision)
                if warnings.collisions.admitLine(at: now) { observers.log?.noteCollision(in: table) }
            case .reportShards(let count, let setting):
                if warnings.shards.admitLine(at: now) { observers.log?.note(tableShards: count, setting: setting) }
            case .perform(let request, let group, let call):
                _ = groups.perform(request, on: group) { self.receive(.answered($0, call: call)) }
            }
        }
    }
}

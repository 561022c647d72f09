import ConnectionAdmission
import NIOCore
import NodeCore
import NodeGate
import NodeMetrics
import Ring
import RowGroups
import StateMachines
import Synchronization
import TableEngine

/// Drives the `TablePlane` on the event loop of the ``GroupDriver``, which runs its steps.
// Unchecked, because its variables are only used on that event loop, as it asserts. Other threads use the inbox.
final class TableDriver: TableService, @unchecked Sendable {
    typealias Completion = @Sendable (TableOutcome) -> Void

    private static let warningInterval: Duration = .seconds(600)

    /// The requests that other threads have left; `nil` once the driver has stopped.
    private let inbox: Mutex<[(TableRequest, Completion)]?> = Mutex([])
    private let eventLoop: any EventLoop
    private let observers: NodeObservers
    private let plane: TablePlane
    private let replies: TableReplies
    private var groups: GroupDriver?
    /// Why the cluster cannot have tables yet.
    private var refusal: GroupFailure?
    private var draftRefusal: GroupFailure?
    private var effects: Effects<TableEffect> = Effects()
    private var clients: [UInt64: Completion] = [:]
    private var lastClient: UInt64 = 0
    private var timer: DeadlineTimer = DeadlineTimer()
    private var nextWarning: Instant = Clock.now()

    init(on eventLoop: any EventLoop, observers: NodeObservers, unread: UnreadAnswers, shardCount: Int) {
        self.observers = observers
        self.eventLoop = eventLoop
        var limits = TableLimits()
        limits.replyBytes = unread.limit
        limits.shardCount = shardCount
        plane = TablePlane(limits: limits, seed: .random(in: 0 ... .max))
        replies = TableReplies(unread: unread, smallBytes: limits.smallOutputBytes)
    }

    func perform(_ request: TableRequest, on eventLoop: any EventLoop, completion: @escaping Completion) {
        perform(request) { [replies] in replies.pass($0, on: eventLoop, to: completion) }
    }

    /// Serves a request from any thread. Calls `completion` once, on any thread.
    private func perform(_ request: TableRequest, completion: @escaping Completion) {
        let isTaken: Bool = inbox.withLock { inbox in
            if inbox?.isEmpty == true { eventLoop.execute { self.takeTurn() } }
            return inbox?.append((request, completion)) != nil
        }
        if !isTaken { completion(.failure(.notApplied(GroupDriver.stopped))) }
    }

    // MARK: - On the event loop

    func start(with groups: GroupDriver) {
        self.groups = groups
        takeTurn()
    }

    func adopt(_ view: ClusterView) {
        plane.limitOutputs(Capabilities.countedAttempts.refusal(by: view.ring.members) == nil)
        plane.shareCommits(Capabilities.sharedCommits.refusal(by: view.ring.members) == nil)
        refusal = Capabilities.tables.refusal(by: view.ring.members).map { GroupFailure(.invalid, $0) }
        draftRefusal = Capabilities.tableDrafts.refusal(by: view.ring.members).map { GroupFailure(.invalid, $0) }
        plane.note(shardingRefusal: Capabilities.tableShards.refusal(by: view.ring.members))
        let areCounted = Capabilities.countedAttempts.refusal(by: view.ring.members) == nil
        plane.receive(.attemptsAreCounted(areCounted), at: Clock.now(), into: &effects)
    }

    func stop() {
        timer.cancel()
        groups = nil
        for (_, completion) in inbox.withLock({ $0.take() }) ?? [] {
            completion(.failure(.notApplied(GroupDriver.stopped)))
        }
        for completion in exchange(&clients, with: [:]).values { completion(.failure(.unknown(GroupDriver.stopped))) }
    }

    private func takeTurn() {
        eventLoop.assertInEventLoop()
        guard let groups else { return }
        let now: Instant = Clock.now()
        plane.note(unreadBytes: replies.unread.byteCount)
        for (request, completion) in inbox.withLock({ exchange(&$0, with: []) }) ?? [] {
            let refusal: GroupFailure? =
                switch request {
                case .draft, .recover: draftRefusal
                default: self.refusal
                }
            if let refusal {
                completion(.failure(.notApplied(refusal)))
                continue
            }
            lastClient += 1
            clients[lastClient] = completion
            plane.receive(.requested(request, client: lastClient), at: now, into: &effects)
        }
        plane.expire(at: now, into: &effects)
        carryOutEffects(through: groups, at: now)
    }

    func receive(_ event: TableEvent) {
        eventLoop.assertInEventLoop()
        guard let groups else { return }
        let now: Instant = Clock.now()
        plane.note(unreadBytes: replies.unread.byteCount)
        plane.receive(event, at: now, into: &effects)
        carryOutEffects(through: groups, at: now)
    }

    private func carryOutEffects(through groups: GroupDriver, at now: Instant) {
        for effect in effects.takeAll() {
            switch effect {
            case .reply(let outcome, let client): clients.removeValue(forKey: client)?(outcome)
            case .endVisit(let group, let result): groups.upkeep.receive(.visited(result, group: group.name), at: now)
            case .reportCollision(let table):
                observers.count(.invocationCollision)
                guard nextWarning <= now else { break }
                nextWarning = now.advanced(by: Self.warningInterval)
                observers.log?.noteCollision(in: table)
            case .reportShards(let count, let setting): observers.log?.note(tableShards: count, setting: setting)
            case .perform(let request, let group, let call):
                _ = groups.perform(request, on: group) { self.receive(.answered($0, call: call)) }
            }
        }
        timer.arm(at: plane.nextDeadline, now: now, on: eventLoop) {
            self.timer.cancel()
            self.takeTurn()
        }
    }
}

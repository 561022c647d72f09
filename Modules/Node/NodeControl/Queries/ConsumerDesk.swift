import Causality
import Coordinator
import KeyQueries
import NodeRequests
import PlantedBugs
import Ring
import StateMachines

/// Serves the ``Consumer``s of this node. It checks each for changes, and lets it sleep until the tail of a member's
/// log has a key that concerns it. A sleeping consumer causes no work, and collects nothing.
final class ConsumerDesk {
    enum Effect {
        case ask(MemberQuestion, of: NodeID, QueryPurpose)
        case get(GetRequest, client: UInt64, number: UInt64)
        case reply(QueryAnswer, client: UInt64)
    }

    /// How long a consumer sleeps at most if a member has not answered its round, although its tail works.
    private static let retryDelay: Duration = .seconds(1)
    /// How long a consumer sleeps at most if it is ahead of its key, and not all owners have answered.
    private static let ownersDelay: Duration = .seconds(10)
    /// The number of unanswered rounds from which a member is not asked any more.
    private static let backlogLimit: Int = 256

    private let configuration: ControlConfiguration
    private var view: ClusterView
    private var formerMembers: Int
    private var consumers: WorkTable<Consumer>
    private var feedCount: Int = 0
    private var queue: ArraySlice<SlotID> = []
    private var checkingCount: Int = 0
    private var watchlist: Watchlist = Watchlist()
    private var tails: MemberTails = MemberTails()
    // These are only looked up, never iterated.
    private var slots: [UInt64: SlotID] = [:]
    private var gets: [UInt64: (slot: SlotID, index: Int)] = [:]
    /// For each member, the rounds that it has not answered, and since when it has answered none.
    private var backlogs: [NodeID: (count: Int, since: Instant)] = [:]
    private var lastGet: UInt64 = 0

    /// The time of the current event, and the cluster's time in milliseconds since 1970. The caller sets both.
    var clock: (now: Instant, time: UInt64) = (.zero, 0)
    var effects: Effects<Effect> = Effects()

    init(configuration: ControlConfiguration, view: ClusterView, formerMembers: Int) {
        (self.configuration, self.view, self.formerMembers) = (configuration, view, formerMembers)
        consumers = WorkTable(capacity: configuration.feeds.consumerLimit)
    }

    var count: Int { consumers.count }

    var nextDeadline: Instant? { consumers.nextAlarm.orEarlier(tails.nextDeadline) }

    private var now: Instant { clock.now }

    // MARK: - Events

    func add(_ interest: Consumer.Interest, waiting wait: Duration, client: UInt64) {
        let consumer: Consumer = Consumer(
            interest, client: client, waitEnd: now.advanced(by: wait),
            deadline: now.advanced(by: max(wait, configuration.listing.timeout)))
        // Those that wait leave room for those that do not, such as listings.
        let limit: Int = configuration.feeds.consumerLimit
        guard wait == .zero || count < limit - limit / 16, let slot = consumers.insert(consumer, alarm: nil) else {
            return effects.emit(.reply(.failed(.busy(retryAfterMilliseconds: 1000)), client: client))
        }
        slots[client] = slot
        if consumer.isFeed { feedCount += 1 }
        enqueue(slot, consumer)
    }

    func cancel(client: UInt64) {
        if let slot = slots[client] { remove(slot) }
    }

    func adopt(_ next: ClusterView, formerMembers: Int) {
        let hadMajority: Bool = tails.hasMajority
        // While a member leaves, the cursors need recent generations, or its departure could cause a resync.
        let needsRound: Bool =
            !next.ring.members.elementsEqual(view.ring.members) {
                $0.id == $1.id && $0.effectiveState == $1.effectiveState
            }
            || next.generation != view.generation && next.ring.members.contains { $0.effectiveState == .leaving }
        (view, self.formerMembers) = (next, formerMembers)
        tails.adopt(view, at: now)
        if needsRound || hadMajority && !tails.hasMajority { wake(watchlist.takeAll()) }
    }

    func receive(_ answer: MemberAnswer, from member: NodeID, toRound number: Int, of slot: SlotID) {
        backlogs[member] = backlogs[member].flatMap { $0.count > 1 ? ($0.count - 1, now) : nil }
        guard let consumer = consumers[slot], consumer.checkCount == number,
            case .checking(let check?) = consumer.phase,
            check.isAsking
        else { return }
        check.receive(answer, from: member)
        advance(check, of: slot, consumer)
    }

    func receive(_ answer: MemberAnswer, toTail serial: UInt64) {
        guard tails.isOpen(serial) else { return }
        guard case .tail(let keys, let position) = answer else {
            // A node that is cut off has to say so, so that its consumers move to another.
            if tails.finish(serial, at: nil, now: now), !tails.hasMajority { wake(watchlist.takeAll()) }
            return
        }
        // Before the tail moves on, because the consumers skip to its position.
        if let keys {
            wake(watchlist.take(concerning: keys))
        } else if !PlantedBug.gapWakesNobody.isPlanted {
            wake(watchlist.takeAll())
        }
        tails.finish(serial, at: position, now: now)
    }

    func receive(_ response: KeyResponse, toGet number: UInt64) {
        guard let (slot, index) = gets.removeValue(forKey: number), let consumer = consumers[slot] else { return }
        switch (consumer.phase, consumer.interest) {
        case (.checking(let check?), _):
            check.receive(response, toRead: index)
            advance(check, of: slot, consumer)
        case (_, .key(let wait)):
            judge(response, to: wait, of: slot, consumer)
        case (_, .feed):
            break
        }
    }

    func expire() {
        while let slot = consumers.popAlarm(at: now), let consumer = consumers[slot] {
            switch consumer.phase {
            case .checking(let check?) where check.isAsking: advance(check, of: slot, consumer)
            case .checking: break
            case .sleeping where now < consumer.waitEnd: wake([slot])
            case .sleeping, .queued:
                consumer.skip(to: tails)
                reply(consumer.idleAnswer(at: clock.time), to: slot)
            }
        }
    }

    /// Begins the checks and the questions that are due. Call it after each event.
    func settle() {
        while checkingCount < configuration.feeds.checkLimit, let slot = queue.popFirst() {
            if let consumer = consumers[slot] { beginCheck(of: slot, consumer) }
        }
        // A slice keeps what was removed from it.
        if queue.startIndex > max(queue.count, 64) { queue = Array(queue)[...] }
        for (member, position, serial) in tails.ask(in: view, isNeeded: !watchlist.isEmpty, at: now) {
            effects.emit(.ask(.tail(after: position, isForFeeds: feedCount > 0), of: member, .tail(serial: serial)))
        }
    }

    // MARK: - Checks

    private func beginCheck(of slot: SlotID, _ consumer: Consumer) {
        // First, so that no write falls between the check and the sleep.
        if now < consumer.waitEnd, !consumer.isWatched {
            consumer.isWatched = true
            watchlist.add(slot, for: consumer.subject)
            tails.need(in: view, at: now)
        }
        checkingCount += 1
        consumer.checkCount += 1
        switch consumer.interest {
        case .key(let wait):
            consumer.phase = .checking(nil)
            get(wait.get, index: 0, for: slot, consumer)
        case .feed(let request):
            let check: FeedCheck = FeedCheck(
                FeedRound(request, view: view, formerMembers: formerMembers), configuration: configuration.listing,
                at: now)
            consumer.phase = .checking(check)
            for (member, read) in check.ask(where: { backlogs[$0]?.count ?? 0 < Self.backlogLimit }) {
                backlogs[member, default: (0, now)].count += 1
                effects.emit(.ask(.read(read), of: member, .round(slot, check: consumer.checkCount)))
            }
            advance(check, of: slot, consumer)
        }
    }

    private func advance(_ check: FeedCheck, of slot: SlotID, _ consumer: Consumer) {
        if check.isAsking {
            let patience: Duration = configuration.listing.patience
            let isOver: Bool = check.hasEnoughAnswers(at: now) { member in
                backlogs[member].map { $0.since.advanced(by: patience) <= now } ?? true
            }
            guard isOver else {
                return consumers.setAlarm(
                    now < check.times.patience ? check.times.patience : check.times.limit, of: slot)
            }
            if let refusal = check.round.refusal { return reply(refusal, to: slot) }
        }
        for (index, request) in check.nextReads() { get(request, index: index, for: slot, consumer) }
        guard !check.hasOpenReads, case .feed(var request) = consumer.interest else { return }
        switch check.states {
        case .failure(let failure):
            reply(.failed(failure), to: slot)
        case .success(let states):
            var (page, caughtUp) = check.round.page(with: states)
            page.time = clock.time
            page.reach = check.reach
            consumer.reach = page.reach
            guard page.changes.isEmpty, now < (page.hasMore ? consumer.deadline : consumer.waitEnd) else {
                return reply(.changes(page), to: slot)
            }
            request.cursor = page.cursor
            (consumer.interest, consumer.silentMembers) = (.feed(request), page.silentMembers)
            let missesMember: Bool = check.round.silent.contains {
                tails.position(of: ChangeCursor.tag(of: check.round.view.ring.members[$0].id)) != nil
            }
            endCheck(
                of: slot, consumer, caughtUp: page.hasMore ? nil : caughtUp, sleep: missesMember ? Self.retryDelay : nil
            )
        }
    }

    private func judge(_ response: KeyResponse, to wait: KeyWait, of slot: SlotID, _ consumer: Consumer) {
        let isOfAllOwners: Bool = exchange(&consumer.asksAllOwners, with: false)
        if case .failed(let failure) = response {
            guard isOfAllOwners else { return reply(.failed(failure), to: slot) }
            return keepWaiting(slot, consumer, sleep: Self.ownersDelay)
        }
        let object: Object = if case .found(let object) = response { object } else { Object() }
        let time: UInt64 = clock.time
        let isAhead: Bool = wait.isAhead(of: object)
        if wait.isMet(by: object, at: time) || isAhead && isOfAllOwners {
            return reply(.key(response, time: time), to: slot)
        }
        guard !isAhead else {
            consumer.asksAllOwners = true
            return get(wait.readOfAllOwners, index: 0, for: slot, consumer)
        }
        let values: [Sibling] = wait.values(of: object, at: time)
        var next: KeyWait = wait
        next.valueCount = values.count
        consumer.interest = .key(next)
        // No record is written when a value expires.
        let expiry: UInt64? = values.map(\.expiry).filter { $0 != 0 }.min()
        keepWaiting(slot, consumer, sleep: expiry.map { .milliseconds(min($0 - time, 1 << 30)) })
    }

    /// Ends the check of a key that has not changed.
    private func keepWaiting(_ slot: SlotID, _ consumer: Consumer, sleep: Duration?) {
        guard now < consumer.waitEnd else { return reply(.key(nil, time: clock.time), to: slot) }
        consumer.silentMembers = 0
        endCheck(of: slot, consumer, caughtUp: [], sleep: sleep)
    }

    /// Ends a check that has found nothing. The consumer sleeps if it has caught up, and was not woken meanwhile.
    private func endCheck(of slot: SlotID, _ consumer: Consumer, caughtUp: [UInt64]?, sleep: Duration?) {
        checkingCount -= 1
        guard let caughtUp, consumer.isWatched else { return enqueue(slot, consumer) }
        consumer.phase = .sleeping(caughtUp: caughtUp)
        consumers.setAlarm(min(sleep.map(now.advanced(by:)) ?? consumer.waitEnd, consumer.waitEnd), of: slot)
    }

    private func get(_ request: GetRequest, index: Int, for slot: SlotID, _ consumer: Consumer) {
        lastGet += 1
        gets[lastGet] = (slot, index)
        effects.emit(.get(request, client: consumer.client, number: lastGet))
    }

    // MARK: - The table

    private func wake(_ woken: [SlotID]) {
        for slot in woken {
            guard let consumer = consumers[slot] else { continue }
            unwatch(slot, consumer)
            guard case .sleeping = consumer.phase else { continue }
            consumer.skip(to: tails)
            enqueue(slot, consumer)
        }
    }

    private func unwatch(_ slot: SlotID, _ consumer: Consumer) {
        if exchange(&consumer.isWatched, with: false) { watchlist.remove(slot, for: consumer.subject) }
    }

    private func enqueue(_ slot: SlotID, _ consumer: Consumer) {
        consumer.phase = .queued
        queue.append(slot)
        consumers.setAlarm(consumer.deadline, of: slot)
    }

    private func reply(_ answer: QueryAnswer, to slot: SlotID) {
        if let consumer = remove(slot) { effects.emit(.reply(answer, client: consumer.client)) }
    }

    @discardableResult
    private func remove(_ slot: SlotID) -> Consumer? {
        guard let consumer = consumers.remove(slot) else { return nil }
        slots[consumer.client] = nil
        unwatch(slot, consumer)
        if consumer.isFeed { feedCount -= 1 }
        if case .checking = consumer.phase { checkingCount -= 1 }
        return consumer
    }
}

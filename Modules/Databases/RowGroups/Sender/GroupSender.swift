import PlantedBugs
import StateMachines

/// Brings the requests of a node's clients to a group's runner, and to the next one if that fails.
///
/// An attempt whose outcome is unknown is repeated only under a later ticket of the same session. That ticket has
/// voided the attempt, so the head either has its receipt or never will.
struct GroupSender {
    private var id: UInt64
    /// By number. Iterated only in their order.
    private var pending: [UInt64: PendingRequest] = [:]
    private var byteCount: Int = 0
    private var lastNumber: UInt64 = 0
    /// The number of each attempt's request, by call.
    private var calls: [UInt64: UInt64] = [:]
    /// The numbers of the requests without an attempt.
    private var held: [UInt64] = []
    private var acknowledged: [UInt64] = []

    private var ticket: Ticket?
    private var epoch: UInt64 = 0
    /// The call that asks for the next ticket.
    private var renewal: UInt64?
    /// Whether an attempt that nobody waits for can still be applied.
    private var hasStrayAttempt: Bool = false
    /// The ticks since the end of the last request that has needed a session; `nil` if none has under this ID.
    private var ticksSinceWrite: Int?

    private var choice: RunnerChoice = RunnerChoice()
    private var runner: NodeID?
    private var silentTicks: Int = 0
    private var ticksSinceAnswer: Int = 0
    private var backoff: Backoff = Backoff()
    private var pausedUntil: Instant?
    private var lastFailure: GroupFailure = .timeout
    /// When a runner has last said that it is at work.
    private var lastWork: Instant?
    /// The calls of the pings that the runner has not answered yet, in order.
    private var pings: [UInt64] = []
    private var alarm: Instant?

    init(id: UInt64) {
        self.id = id
    }

    var isIdle: Bool { pending.isEmpty && !hasStrayAttempt }
    var nextDeadline: Instant? { pending.isEmpty ? pausedUntil : alarm.orEarlier(pausedUntil) }

    mutating func submit(_ entry: PendingRequest, _ context: inout GroupContext) {
        let (request, client): (GroupRequest, UInt64) = (entry.request, entry.client)
        // Waiters leave room for the requests that wake them.
        let share: Int = request.patience > .zero ? 2 : 1
        guard pending.count < GroupLimits.requests / share, byteCount < context.limits.requestBytes / share else {
            return context.emit(.reply(.notApplied(.busy), client: client))
        }
        lastNumber += 1
        byteCount += request.program.readableBytes
        pending[lastNumber] = entry
        hold(lastNumber, &context)
    }

    /// Ends a client's request as soon as possible. O(requests).
    mutating func withdraw(client: UInt64, _ context: inout GroupContext) {
        guard let (number, entry) = pending.first(where: { $0.value.client == client }) else { return }
        pending[number]?.withdraw(at: context.now)
        if entry.attempt != nil {
            ask(.withdraw(number: number), &context)
        } else if entry.doubt == nil {
            giveUp(number, .withdrawn, &context)
        }
    }

    mutating func adopt(candidates: [NodeID]) { choice.candidates = candidates }

    mutating func noteTransfer(with node: NodeID, at now: Instant) {
        guard node == runner else { return }
        silentTicks = 0
        // If answers get through, the transfer is that of other groups, and is not what delays these requests.
        if ticksSinceAnswer > 2 { lastWork = now }
    }

    mutating func lose(_ node: NodeID, _ context: inout GroupContext) {
        if node == runner { blameRunner(&context) }
    }

    mutating func handle(_ answer: GroupAnswer, of node: NodeID, _ context: inout GroupContext) {
        guard node == runner else { return }
        silentTicks = 0
        ticksSinceAnswer = 0
        if answer.call == renewal { return finishRenewal(answer.kind, &context) }
        if let index = pings.firstIndex(of: answer.call) {
            // Only a ping shows work. An attempt is also declined as busy if its time has passed without a majority.
            if case .declined(let failure) = answer.kind, failure.kind == .busy { lastWork = context.now }
            return pings.removeFirst(index + 1)
        }
        guard let number = calls[answer.call] else { return }
        switch answer.kind {
        case .done(let output, let hasReceipt):
            if hasReceipt { acknowledged.append(number) }
            lastFailure = .timeout
            backoff.reset()
            finish(number, .done(output), &context)
        case .outputIsLost:
            acknowledged.append(number)
            finish(number, .unknown(Self.outputIsLost), &context)
        case .failed(let failure) where failure.kind == .unavailable && pending[number]?.outlastsOutage == true:
            // The runner works, but the program needs a page or the time of a member that is missing.
            pending[number]?.doubt = nil
            pending[number]?.restsUntil = context.now.advanced(by: context.limits.tick)
            hold(number, &context)
        case .failed(let failure):
            finish(number, .notApplied(failure), &context)
        case .needsTicket:
            if pending[number]?.attempt?.ticket == ticket { ticket = nil }
            pending[number]?.request.isRead = false
            hold(number, &context)
        case .declined(let failure):
            let isFinal: Bool = failure.kind != .unavailable && pending[number]?.doubt == nil
            guard !isFinal else { return finish(number, .notApplied(failure), &context) }
            // Without a majority there is no new ticket, so the request stays here and is not in doubt.
            if pending[number]?.attempt?.ticket == ticket { ticket = nil }
            hold(number, &context)
            note(failure, &context)
        case .interrupted(let failure):
            lastFailure = failure
            blameRunner(&context)
        case .pong, .renewed:
            blameRunner(&context)
        }
    }

    mutating func tick(_ context: inout GroupContext) {
        choice.tick()
        ticksSinceAnswer += 1
        ticksSinceWrite? += 1
        leaveUnusedSession(&context)
        // If an attempt under an expired session got no answer, nobody could tell that it was not applied.
        if ticksSinceAnswer > context.limits.leaseTicks * 9 / 10 { ticket = nil }
        let isWaiting: Bool = !calls.isEmpty || renewal != nil
        silentTicks = isWaiting ? silentTicks + 1 : 0
        if silentTicks > context.limits.silenceTicks {
            blameRunner(&context)
        } else if isWaiting || !acknowledged.isEmpty {
            pings.append(ask(.ping, &context))
        }
    }

    /// Does what the time and the events so far allow. Call it after each event.
    mutating func advance(_ context: inout GroupContext) {
        if choice.best != runner { leaveRunner(&context) }
        if let alarm, alarm <= context.now { expire(&context) }
        if let pausedUntil, context.now < pausedUntil { return }
        pausedUntil = nil
        guard runner != nil else { return }
        for number in exchange(&held, with: []).sorted() { send(number, &context) }
        guard ticket == nil, renewal == nil, hasStrayAttempt || !held.isEmpty else { return }
        epoch += 1
        renewal = ask(.renew(epoch: epoch, keeping: pending.keys.sorted()), &context)
    }

    private static let outputIsLost: GroupFailure = GroupFailure(
        .tooLarge, "the request was applied, but its reply was lost with the node that ran it")
    private static let sessionIsLost: GroupFailure = GroupFailure(
        .expired, "the group no longer knows whether the request was applied")

    /// Takes a new ID, as after a restart. Each question renews the session of its ID, so the upkeep's reads would keep
    /// the head of an empty group forever.
    private mutating func leaveUnusedSession(_ context: inout GroupContext) {
        guard ticksSinceWrite ?? 0 > context.limits.leaseTicks, isIdle, renewal == nil, acknowledged.isEmpty else {
            return
        }
        id = context.generator.next()
        ticket = nil
        ticksSinceWrite = nil
    }

    private mutating func send(_ number: UInt64, _ context: inout GroupContext) {
        guard let entry = pending[number] else { return }
        guard context.now < entry.latestStart else { return giveUp(number, .occupied, &context) }
        let own: Ticket? = entry.request.isRead ? nil : ticket
        guard entry.request.isRead || own != nil, entry.restsUntil <= context.now else { return held.append(number) }
        if let doubt = entry.doubt, doubt != own?.session, !PlantedBug.lostSessionIsIgnored.isPlanted {
            return finish(number, .unknown(Self.sessionIsLost), &context)
        }
        let age: Duration = entry.arrival.duration(to: context.now)
        let attempt: GroupQuestion.Attempt = GroupQuestion.Attempt(
            number: number, ticket: own, program: entry.request.program, age: age,
            patience: max(entry.request.patience - age, .zero), lifetime: context.now.duration(to: entry.latestStart),
            isWithdrawn: entry.isWithdrawn, isDeferred: entry.request.isDeferred)
        let call: UInt64 = ask(.run(attempt), &context)
        pending[number]?.attempt = (call, own)
        calls[call] = number
    }

    @discardableResult
    private mutating func ask(_ kind: GroupQuestion.Kind, _ context: inout GroupContext) -> UInt64 {
        let question: GroupQuestion = GroupQuestion(
            group: context.group, sender: id, call: context.nextCall(), acknowledged: exchange(&acknowledged, with: []),
            kind: kind)
        if let runner { context.emit(.ask(question, of: runner)) }
        return question.call
    }

    private mutating func finishRenewal(_ answer: GroupAnswer.Kind, _ context: inout GroupContext) {
        renewal = nil
        switch answer {
        case .renewed(let next): (ticket, hasStrayAttempt) = (next, false)
        case .declined(let failure), .interrupted(let failure): note(failure, &context)
        default: blameRunner(&context)
        }
    }

    private mutating func note(_ failure: GroupFailure, _ context: inout GroupContext) {
        guard failure.kind != .withdrawn else { return }
        lastFailure = failure
        if failure.kind == .busy { pause(&context) } else { blameRunner(&context) }
    }

    private mutating func blameRunner(_ context: inout GroupContext) {
        if let runner { choice.avoid(runner, ticks: 2 * context.limits.silenceTicks) }
        leaveRunner(&context)
        pause(&context)
    }

    private mutating func pause(_ context: inout GroupContext) {
        let delay: Duration = backoff.fail(
            base: .milliseconds(4), limit: context.limits.tick, using: &context.generator)
        pausedUntil = context.now.advanced(by: delay)
    }

    private mutating func leaveRunner(_ context: inout GroupContext) {
        for number in calls.values.sorted() {
            doubtAttempt(of: number)
            hold(number, &context)
        }
        // The next renewal also drops the receipts whose acknowledgements only that runner has.
        (runner, renewal, ticket, silentTicks, pings) = (choice.best, nil, nil, 0, [])
    }

    /// Notes that an attempt may be applied, without an answer.
    private mutating func doubtAttempt(of number: UInt64) {
        guard let used = pending[number]?.attempt?.ticket else { return }
        pending[number]?.doubt = used.session
        if used == ticket { ticket = nil }
        if ticket == nil { hasStrayAttempt = true }
    }

    /// Lets a request wait for its next attempt.
    private mutating func hold(_ number: UInt64, _ context: inout GroupContext) {
        guard var entry = pending[number] else { return }
        if let attempt = entry.attempt.take() { calls[attempt.call] = nil }
        entry.heldSince = context.now
        pending[number] = entry
        guard !entry.isWithdrawn || entry.doubt != nil else { return giveUp(number, .withdrawn, &context) }
        held.append(number)
        alarm = alarm.orEarlier(entry.deadline)
    }

    private mutating func expire(_ context: inout GroupContext) {
        let now: Instant = context.now
        for number in Array(pending.keys) { extend(number, within: context) }
        let silence: Duration = context.limits.tick * context.limits.silenceTicks
        let isRunnerBusy: Bool = lastWork.map { $0.duration(to: now) <= silence } ?? false
        for number in pending.filter({ $0.value.deadline <= now }).keys.sorted() {
            if let entry = pending[number], entry.attempt != nil, now < entry.latestStart {
                ask(.withdraw(number: number), &context)
            }
            giveUp(number, isRunnerBusy && lastFailure.isTransient ? .occupied : lastFailure, &context)
        }
        held = held.filter { pending[$0] != nil }
        alarm = pending.values.lazy.map(\.deadline).min()
    }

    /// Gives a request more time if it outlasts what delays it.
    private mutating func extend(_ number: UInt64, within context: GroupContext) {
        if pending[number]?.outlastsOutage == true, lastFailure.isTransient {
            pending[number]?.restartTimeout(at: context.now.advanced(by: context.limits.tick))
        } else if let lastWork, pending[number]?.request.outlasts != .nothing {
            pending[number]?.restartTimeout(at: lastWork)
        }
    }

    private mutating func giveUp(_ number: UInt64, _ failure: GroupFailure, _ context: inout GroupContext) {
        doubtAttempt(of: number)
        finish(number, pending[number]?.doubt == nil ? .notApplied(failure) : .unknown(failure), &context)
    }

    private mutating func finish(_ number: UInt64, _ outcome: GroupOutcome, _ context: inout GroupContext) {
        guard let entry = pending.removeValue(forKey: number) else { return }
        if let attempt = entry.attempt { calls[attempt.call] = nil }
        if !entry.request.isRead { ticksSinceWrite = 0 }
        byteCount -= entry.request.program.readableBytes
        context.emit(.reply(outcome, client: entry.client))
    }
}

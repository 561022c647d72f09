import PlantedBugs
import StateMachines

/// Finds one instant across groups. It works in rounds, each of which begins after all answers to the last one.
///
/// If a round of checks finds each pin current, all of them were current when that round began.
struct SnapshotTaker: StateMachine {
    enum Event {
        case started
        case checked(Result<CheckPin.Answer, SnapshotFailure>, place: Int)
        case pinned(Result<TakePin.Answer, SnapshotFailure>, place: Int)
        case released
    }

    enum Effect: Equatable {
        /// Send a step to the group at a place. One that is not sent as a read first gets a session.
        case check(CheckPin, place: Int, isRead: Bool)
        case pin(TakePin, place: Int, isRead: Bool)
        case release(ReleasePins, place: Int)
        case finish(Result<Snapshot, SnapshotFailure>)
    }

    private enum Phase: Equatable {
        case probing
        case openingSessions
        case pinning
        case confirming
        case pausing(until: Instant)
        case releasing(before: Result<Snapshot, SnapshotFailure>)
    }

    private struct Attempt {
        var id: UInt64 = 0
        /// The places of the groups that it holds, and since when.
        var held: [Int] = []
        var start: Instant = .zero
        var hold: Duration = .zero
        var hasFailed: Bool = false
    }

    private(set) var groups: Participants
    /// An upper bound of the time for which the attempts have held the writes of a group.
    private(set) var heldTime: Duration = .zero
    /// Whether it fails because of the request's limit of readers.
    private(set) var wasCrowded: Bool = false
    private let request: SnapshotRequest
    private let limits: SnapshotLimits
    private var generator: SeededGenerator
    private var phase: Phase = .probing
    private var attempt: Attempt = Attempt()
    private var missingAnswers: Int = 0
    private var backoff: Backoff = Backoff()
    /// The hold that would have been ample for the last attempt.
    private var ampleHold: Duration = .zero

    init(_ request: SnapshotRequest, limits: SnapshotLimits, seed: UInt64) {
        self.request = request
        self.limits = limits
        groups = Participants(of: request)
        generator = SeededGenerator(seed: seed)
    }

    var nextDeadline: Instant? { if case .pausing(let end) = phase { end } else { nil } }

    mutating func receive(_ event: consuming Event, at now: Instant, into effects: inout Effects<Effect>) {
        switch event {
        case .started: return probe(at: now, &effects)
        case .checked(.success(let answer), let place): note(check: answer, at: place)
        case .checked(.failure(let failure), let place): note(failure, at: place)
        case .pinned(.failure(let failure), let place): note(failure, at: place)
        case .pinned(.success(let answer), let place):
            note(pin: answer, at: place)
            if PlantedBug.groupIsConfirmedEarly.isPlanted { return effects.emit(check(place, ending: attempt.id)) }
        case .released: break
        }
        missingAnswers -= 1
        if missingAnswers == 0 { endRound(at: now, &effects) }
    }

    mutating func expire(at now: Instant, into effects: inout Effects<Effect>) {
        if let nextDeadline, nextDeadline <= now { probe(at: now, &effects) }
    }

    // MARK: - Answers

    private mutating func note(check answer: CheckPin.Answer, at place: Int) {
        guard phase != .openingSessions else { return }
        let isTrusted = PlantedBug.snapshotIsNotConfirmed.isPlanted && phase == .confirming && answer.state != .absent
        groups[place].isCurrent = answer.state == .current || isTrusted
        groups[place].hasIntents = answer.hasIntents
        if groups[place].role == .catalogue { groups.adopt(shardCount: answer.shardCount) }
        // A group that gives up each pin at once, as on a full disk, must not use up the attempts of the others.
        if answer.state == .absent, groups[place].pin == attempt.id {
            note(.lostPin(of: groups[place].name), at: place)
        }
    }

    private mutating func note(pin answer: TakePin.Answer, at place: Int) {
        switch answer {
        case .pinned:
            groups[place].pin = attempt.id
            groups[place].created = [attempt.id]
        case .kept:
            groups[place].created.removeLast()
        case .crowded:
            groups[place].created.removeLast()
            wasCrowded = true
            let reason = "too many backups and exports use it"
            note(SnapshotFailure(kind: .refused, group: groups[place].name, reason: reason), at: place)
        case .superseded:
            groups[place].created.removeLast()
            let reason = "another node has taken over the archive"
            note(SnapshotFailure(kind: .superseded, group: groups[place].name, reason: reason), at: place)
        }
    }

    private mutating func note(_ failure: SnapshotFailure, at place: Int) {
        attempt.hasFailed = true
        groups[place].failureCount += 1
        let mayPass = failure.kind == .unavailable || failure.kind == .lostPin
        guard groups[place].failure == nil, !mayPass || groups[place].failureCount >= limits.groupFailures else {
            return
        }
        groups[place].failure = failure
    }

    // MARK: - Rounds

    private mutating func endRound(at now: Instant, _ effects: inout Effects<Effect>) {
        switch phase {
        case .probing where !attempt.hasFailed && !groups.unconfirmed.isEmpty:
            begin(.openingSessions, groups.unconfirmed.map { check($0, isRead: false) }, at: now, &effects)
        case .openingSessions where !attempt.hasFailed:
            pin(at: now, &effects)
        case .pinning:
            confirm(at: now, &effects)
        case .probing, .openingSessions, .confirming:
            heldTime += min(attempt.start.duration(to: now), attempt.hold)
            if phase == .confirming, !attempt.hasFailed { ampleHold = attempt.start.duration(to: now) * 2 }
            endAttempt(at: now, &effects)
        case .releasing(let result):
            effects.emit(.finish(result))
        case .pausing:
            preconditionFailure("a round has ended in the phase \(phase)")
        }
    }

    private mutating func probe(at now: Instant, _ effects: inout Effects<Effect>) {
        attempt = Attempt(id: generator.next())
        groups.forgetChecks()
        begin(.probing, groups.active.map { check($0) }, at: now, &effects)
    }

    private mutating func pin(at now: Instant, _ effects: inout Effects<Effect>) {
        let isGentle = backoff.failures < limits.gentleAttempts
        let hold = isGentle ? limits.briefHold : min(max(ampleHold, limits.briefHold), limits.longestHold)
        attempt.start = now
        attempt.hold = hold
        attempt.held = isGentle ? groups.unconfirmed : groups.active
        let steps = attempt.held.map { place -> Effect in
            let group = groups[place]
            let step = TakePin(
                attempt: attempt.id, term: request.term, candidate: group.pin, parent: group.parent,
                replaced: group.created, hold: hold, readerLimit: request.readerLimit)
            return .pin(step, place: place, isRead: group.isCurrent)
        }
        for place in attempt.held { groups[place].created.append(attempt.id) }
        groups.forgetChecks()
        begin(.pinning, steps, at: now, &effects)
    }

    /// Checks the held groups first, because clients wait for them. It also ends the holds of a failed attempt.
    private mutating func confirm(at now: Instant, _ effects: inout Effects<Effect>) {
        let held = Set(attempt.held)
        let first = PlantedBug.groupIsConfirmedEarly.isPlanted ? [] : attempt.held.map { check($0, ending: attempt.id) }
        let others = groups.active.filter { !held.contains($0) }.map { check($0) }
        begin(.confirming, first + others, at: now, &effects)
    }

    private mutating func endAttempt(at now: Instant, _ effects: inout Effects<Effect>) {
        let mayBePartial = request.allowsPartial && !wasCrowded
        if let failure = groups.unreadable.first(where: { $0.kind == .superseded || !mayBePartial }) {
            return finish(.failure(failure), at: now, &effects)
        }
        guard let place = groups.unconfirmed.first else { return finish(.success(groups.snapshot), at: now, &effects) }
        let pause = backoff.fail(base: limits.firstPause, limit: limits.longestPause, using: &generator)
        guard backoff.failures < limits.attempts else {
            let reason = "its writes could not be held for a snapshot in \(limits.attempts) attempts: try again later"
            let failure = SnapshotFailure(kind: .unavailable, group: groups[place].name, reason: reason)
            return finish(.failure(failure), at: now, &effects)
        }
        phase = .pausing(until: now.advanced(by: pause))
    }

    private mutating func finish(
        _ result: Result<Snapshot, SnapshotFailure>, at now: Instant, _ effects: inout Effects<Effect>
    ) {
        let used: Set<Int> = if case .success = result { Set(groups.active) } else { [] }
        let steps = groups.all.enumerated().compactMap { place, group -> Effect? in
            let unused = group.created.filter { $0 != group.pin || !used.contains(place) }
            return unused.isEmpty ? nil : .release(ReleasePins(pins: unused), place: place)
        }
        begin(.releasing(before: result), steps, at: now, &effects)
    }

    private func check(_ place: Int, ending hold: UInt64? = nil, isRead: Bool = true) -> Effect {
        .check(CheckPin(pin: groups[place].pin, role: groups[place].role, ending: hold), place: place, isRead: isRead)
    }

    private mutating func begin(_ next: Phase, _ steps: [Effect], at now: Instant, _ effects: inout Effects<Effect>) {
        phase = next
        missingAnswers = steps.count
        for step in steps { effects.emit(step) }
        if steps.isEmpty { endRound(at: now, &effects) }
    }
}

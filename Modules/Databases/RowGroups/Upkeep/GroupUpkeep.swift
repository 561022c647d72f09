import PlantedBugs
import StateMachines

/// Schedules the background work for the groups that a node runs, and reports what keeps failing. No result of a
/// client depends on it. The module's page has the rules.
package struct GroupUpkeep: StateMachine {
    /// The longest times between two visits of a group, and between two full sweeps.
    package struct Intervals: Sendable {
        package var visit: Duration = .seconds(5)
        package var sweep: Duration = .seconds(3600)

        package init() {}
    }

    private struct Group {
        enum Phase {
            case resting, inspecting, visiting
        }

        let name: ByteBuffer
        var sweeps: SweepSchedule
        var scrub: ScrubProgress
        var nextVisit: Instant = .zero
        var phase: Phase = .resting
        /// `nil` if another node runs it.
        var placement: [UInt64]?
        var hasHead: Bool = false
        /// Never iterated.
        var streaks: [UpkeepTrouble.Chore: FailureStreak] = [:]

        var isTended: Bool { placement != nil && hasHead }
        var failedVisits: Int { streaks[.visit]?.count ?? 0 }
        var visitTime: Instant? { placement != nil && phase == .resting ? nextVisit : nil }
        /// A node that has found damage sees it end, whichever node runs the group by then.
        var scrubTime: Instant? { isTended || scrub.isDamaged ? scrub.due : nil }

        var troubles: [UpkeepTrouble] {
            if scrub.isDamaged { return [UpkeepTrouble(group: name, chore: .scrub, failure: .rowsAreLost)] }
            return UpkeepTrouble.Chore.allCases.compactMap { chore in
                streaks[chore]?.lasting.map { UpkeepTrouble(group: name, chore: chore, failure: $0) }
            }
        }

        func keepsScrubAndTroubles(of earlier: Group) -> Bool {
            scrubTime == earlier.scrubTime && troubles == earlier.troubles
        }

        mutating func visit(within delay: Duration, of now: Instant) {
            nextVisit = min(nextVisit, now.advanced(by: delay))
        }

        mutating func note(_ failure: GroupFailure?, of chore: UpkeepTrouble.Chore, at now: Instant) {
            if isTended { streaks[chore, default: FailureStreak()].note(failure, at: now) } else { streaks = [:] }
        }
    }

    /// The scrub reads one group at a time.
    private enum Scrub {
        case pausing(until: Instant)
        case reading(Int, since: Instant)
    }

    /// The least time between two visits, unless the first has left work.
    private static let delay: Duration = .milliseconds(100)
    /// The time between two steps of the scrub. With the least, it reads about 5 MiB a second.
    private static let scrubPauses: ClosedRange<Duration> = .milliseconds(50) ... .seconds(2)

    package private(set) var nextDeadline: Instant?
    private let intervals: Intervals
    /// Never iterated.
    private let places: [ByteBuffer: Int]
    private var groups: [Group]
    private var scrub: Scrub
    private var allowance: ScrubAllowance = ScrubAllowance()
    private var troubles: [UpkeepTrouble] = []

    package init(of names: [ByteBuffer], every intervals: Intervals = Intervals(), at now: Instant) {
        self.intervals = intervals
        places = Dictionary(uniqueKeysWithValues: zip(names, names.indices))
        // The sweeps and the scrubs are spread over their intervals.
        groups = names.enumerated().map { place, name in
            let first: (Duration) -> Instant = { now.advanced(by: $0 * (names.count - place) / names.count) }
            return Group(
                name: name, sweeps: SweepSchedule(first: first(intervals.sweep), place: place),
                scrub: ScrubProgress(first: first(ScrubProgress.interval)))
        }
        scrub = .pausing(until: now.advanced(by: Self.scrubPauses.upperBound))
    }

    package mutating func receive(
        _ event: consuming UpkeepEvent, at now: Instant, into effects: inout Effects<UpkeepEffect>
    ) {
        switch event {
        case .changed(let name):
            guard let place = places[name], groups[place].failedVisits == 0 else { return }
            groups[place].visit(within: Self.delay, of: now)
            return awaitVisit(of: place)
        case .placed(let placements):
            for place in groups.indices { move(place, to: placements[groups[place].name], at: now) }
        case .metDamage(let name):
            if let place = places[name] { groups[place].scrub.noteDamage() }
        case .inspected(let inspection, let name):
            let own = place(of: name, in: .inspecting)
            let before = groups[own]
            beginVisit(of: own, after: inspection, at: now, into: &effects)
            if groups[own].keepsScrubAndTroubles(of: before) { return awaitVisit(of: own) }
        case .visited(let result, let name):
            let own = place(of: name, in: .visiting)
            let before = groups[own]
            endVisit(of: own, with: result, at: now)
            if groups[own].keepsScrubAndTroubles(of: before) { return awaitVisit(of: own) }
        case .scrubbed(let outcome):
            endScrubStep(with: outcome, at: now)
        }
        let current = groups.flatMap(\.troubles)
        if exchange(&troubles, with: current) != current { effects.emit(.report(current)) }
        nextDeadline = firstDeadline
    }

    package mutating func expire(at now: Instant, into effects: inout Effects<UpkeepEffect>) {
        for place in groups.indices {
            guard let time = groups[place].visitTime, time <= now else { continue }
            groups[place].phase = .inspecting
            // All groups have the same times, so that their reads share messages.
            let period = intervals.visit.nanoseconds
            groups[place].nextVisit = Instant(nanoseconds: (now.nanoseconds / period + 1) * period)
            effects.emit(.inspect(group: groups[place].name))
        }
        if let (place, time) = nextScrubStep, time <= now {
            scrub = .reading(place, since: now)
            let request = groups[place].scrub.beginStep(readingLeaves: allowance.allowsLeaves(at: now), at: now)
            effects.emit(.scrub(request, group: groups[place].name))
        }
        nextDeadline = firstDeadline
    }

    /// Ends an event that comes with each write or each visit, and so must not look at the other groups.
    private mutating func awaitVisit(of place: Int) { nextDeadline = nextDeadline.orEarlier(groups[place].visitTime) }

    private var firstDeadline: Instant? { groups.reduce(nextScrubStep?.time) { $0.orEarlier($1.visitTime) } }

    /// The step for the group that has waited longest, so that a large one does not hold up the others.
    private var nextScrubStep: (place: Int, time: Instant)? {
        guard case .pausing(let end) = scrub else { return nil }
        let steps = groups.indices.lazy.compactMap { place in groups[place].scrubTime.map { (place: place, due: $0) } }
        return steps.min { $0.due < $1.due }.map { ($0.place, max($0.due, end)) }
    }

    private func place(of name: ByteBuffer, in phase: Group.Phase) -> Int {
        guard let place = places[name], groups[place].phase == phase else {
            preconditionFailure("the upkeep is not \(phase) the group \(String(buffer: name))")
        }
        return place
    }

    private mutating func move(_ place: Int, to placement: [UInt64]?, at now: Instant) {
        if groups[place].placement == nil, placement != nil { groups[place].scrub.noteTakeover(at: now) }
        let hasMoved = exchange(&groups[place].placement, with: placement) != placement
        if hasMoved {
            groups[place].scrub.noteMove()
            groups[place].sweeps.noteMove()
        }
        if placement == nil { groups[place].streaks = [:] }
        // A member that has come back may end the failures.
        if hasMoved || groups[place].failedVisits > 0 { groups[place].visit(within: Self.delay, of: now) }
    }

    private mutating func beginVisit(
        of place: Int, after inspection: GroupInspection, at now: Instant, into effects: inout Effects<UpkeepEffect>
    ) {
        groups[place].hasHead = inspection.hasHead
        groups[place].scrub.note(inspection, at: now)
        groups[place].note(inspection.sweepFailure, of: .sweep, at: now)
        let isSweepDue = groups[place].sweeps.takeSweep(after: inspection, every: intervals.sweep, at: now)
        if isSweepDue, groups[place].placement != nil { effects.emit(.sweep(group: groups[place].name)) }
        guard groups[place].isTended else { return groups[place].phase = .resting }
        groups[place].phase = .visiting
        effects.emit(.visit(group: groups[place].name))
    }

    private mutating func endVisit(of place: Int, with result: VisitResult, at now: Instant) {
        switch result {
        case .success(let wait):
            groups[place].note(nil, of: .visit, at: now)
            if let wait {
                groups[place].visit(within: wait == .zero ? wait : min(max(wait, Self.delay), intervals.visit), of: now)
            }
        case .failure(let failure):
            if PlantedBug.failedVisitIsTheLast.isPlanted { return }
            groups[place].note(failure, of: .visit, at: now)
            groups[place].visit(within: .seconds(groups[place].failedVisits), of: now)
        }
        groups[place].phase = .resting
    }

    private mutating func endScrubStep(with outcome: GroupOutcome, at now: Instant) {
        guard case .reading(let place, let began) = scrub else { preconditionFailure("the scrub is \(scrub)") }
        groups[place].scrub.endStep(with: outcome, at: now)
        allowance.endStep(with: outcome)
        groups[place].note(outcome.failure, of: .scrub, at: now)
        // An operator who has restored a group waits for the end of its pass.
        let spent = began.duration(to: now)
        let pause = groups[place].scrub.isDamaged ? spent : max(spent * 3, Self.scrubPauses.lowerBound)
        scrub = .pausing(until: now.advanced(by: min(pause, Self.scrubPauses.upperBound)))
    }
}

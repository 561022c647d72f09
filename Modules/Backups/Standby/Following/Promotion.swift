import Causality
import ClusterArchive
import ClusterBackup
import GroupSnapshots
import Ring
import StateMachines

/// Brings a standby to the latest whole point that it can get, and opens it to clients. It can be repeated.
package final class Promotion {
    package struct Outcome: Equatable, Sendable {
        package let record: StandbyRecord
        /// Why the archive may have later points.
        package let setback: FollowFailure?
        /// The names of the members that have not confirmed their new role.
        package let unconfirmed: [String]
    }

    private let link: StandbyLink
    private let source: PromotionSource?
    private let acceptsLoss: Bool
    private var applier: PointApplier?
    /// The time of the latest whole point when the archive was opened. A primary that still runs must not delay the
    /// end.
    private var goal: UInt64 = .max
    private var setback: FollowFailure?
    private var graceEnd: Instant?

    /// Creates a promotion. Without a source, it does not read the archive.
    package init(of link: StandbyLink, from source: PromotionSource?, acceptsLoss: Bool) {
        self.link = link
        self.source = source
        self.acceptsLoss = acceptsLoss
    }

    package func run(then next: @escaping FollowCompletion<Outcome>) {
        link.ask(.readRole, for: \.asRole) { [self] result in
            guard let role = result.value(else: next) else { return }
            guard role != .ordinary else { return next(.failure(.cluster(.notStandby))) }
            review { outcome in
                self.applier?.close()
                next(outcome)
            }
        }
    }

    private func review(then next: @escaping FollowCompletion<Outcome>) {
        link.readRecord { [self] result in
            guard let stored = result.value(else: next) else { return }
            guard let record = stored else { return decideWithoutRecord(then: next) }
            let isCurrent = record.applying == nil && record.reached?.time ?? 0 >= goal
            if isCurrent { setback = nil }
            guard !record.isPromoted else { return admitClients(to: record, then: next) }
            guard let source, record.hasFirstCopy, !isCurrent, setback == nil else { return decide(record, then: next) }
            advance(record, from: source) { self.review(then: next) }
        }
    }

    private func advance(_ record: StandbyRecord, from source: PromotionSource, then next: @escaping () -> Void) {
        if let applier {
            return applier.step(from: record) { result in
                if case .failure(let failure) = result { self.setback = failure }
                if result == .success(false) { self.goal = 0 }
                next()
            }
        }
        source.open(for: record, with: link) { [self] result, latest in
            goal = latest ?? .max
            switch result {
            case .success(let archive): applier = PointApplier(with: archive, scratch: source.scratch, into: link)
            case .failure(let failure): setback = failure
            }
            next()
        }
    }

    private func decideWithoutRecord(then next: @escaping FollowCompletion<Outcome>) {
        let blank = StandbyRecord(archive: 0, place: "")
        if let refusal = refusal(of: blank) { return next(.failure(refusal)) }
        link.create(blank, then: onSuccess(else: next) { self.review(then: next) })
    }

    private func decide(_ record: StandbyRecord, then next: @escaping FollowCompletion<Outcome>) {
        let objection = refusal(of: record)
        // A running follower may yet do what this promotion cannot, because its host may see the place.
        let isHeard = record.heardAt + 2 * link.limits.heartbeat.wholeMilliseconds > link.scheduler.time.wall
        if record.hasFirstCopy, objection != nil || record.incompleteness != nil || setback != nil && isHeard {
            let end = graceEnd ?? link.scheduler.now.advanced(by: link.limits.grace)
            graceEnd = end
            guard link.scheduler.now >= end else {
                return link.scheduler.after(link.limits.requests.retryDelay) { self.review(then: next) }
            }
        }
        if let objection { return next(.failure(objection)) }
        let swapped: FollowCompletion<Void> = { result in
            if case .failure(let failure) = result, failure.clusterKind != .overtaken { return next(.failure(failure)) }
            self.review(then: next)
        }
        link.update(record, then: swapped) { [self] record in
            record.holdsUntil = applier?.holdsUntil(of: record) ?? record.holdsUntil
            record.acceptsLoss = acceptsLoss && record.incompleteness != nil
            record.isPromoted = true
        }
    }

    private func refusal(of record: StandbyRecord) -> FollowFailure? {
        // An outage of the standby itself is not a reason to lose anything.
        let isOutage = setback?.clusterKind == .unavailable
        guard !acceptsLoss || isOutage else { return nil }
        // Then the archive was there a moment ago. If it is gone, the next attempt finds that.
        let hasSeenLaterPoint = goal != .max && goal > record.reached?.time ?? 0
        let reason: String
        if let incompleteness = record.incompleteness {
            let cause = setback.map { ", and the rest cannot be applied: \($0)" } ?? ""
            reason = """
                \(incompleteness)\(cause). Let toystore restore --follow complete it. If that is impossible, or the \
                cluster became a standby by mistake, \(isOutage ? "--no-archive with " : "")--accept-loss promotes it \
                with incomplete data
                """
        } else if let setback, source?.isRequired == true || !setback.isOutageOfArchive || hasSeenLaterPoint {
            reason = """
                the archive's latest point cannot be applied: \(setback). With --no-archive, the standby is promoted \
                with the state of \(Timestamp(milliseconds: record.holdsUntil).rfc3339)
                """
        } else {
            return nil
        }
        return .cluster(ApplyFailure(isOutage ? .unavailable : .refused, reason))
    }

    private func admitClients(to record: StandbyRecord, then next: @escaping FollowCompletion<Outcome>) {
        let described: FollowCompletion<ClusterDescription> = { [self] result in
            guard let cluster = result.value(else: next) else { return }
            awaitRole(at: cluster.makeRing().members) {
                next(.success(Outcome(record: record, setback: self.setback, unconfirmed: $0)))
            }
        }
        let promoted = onSuccess(else: next) { self.link.describe(then: described) }
        link.ask(.promote, for: { $0.confirming(.promoted) }, then: promoted)
    }

    /// Waits briefly until each member serves clients, and gives the names of the others.
    private func awaitRole(at members: [Member], then next: @escaping ([String]) -> Void) {
        var waiting = members
        var completion: (([String]) -> Void)? = next
        let end: () -> Void = {
            let pending = completion.take()
            pending?(waiting.map(\.name))
        }
        link.scheduler.after(link.limits.grace, then: end)
        for member in members {
            let answered: FollowCompletion<Void> = { result in
                if case .success = result { waiting.removeAll { $0.id == member.id } }
                if waiting.isEmpty { end() }
            }
            link.ask(.readRole, at: member.id, for: { $0.confirming(.promoted) }, then: answered)
        }
    }
}

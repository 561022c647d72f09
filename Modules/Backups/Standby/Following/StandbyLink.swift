import ClusterBackup
import GroupSnapshots
import Ring
import StateMachines

/// A follower's way to its cluster. It repeats each call for a while if the cluster is unavailable.
package struct StandbyLink {
    package var limits: FollowerLimits
    let port: any StandbyPort
    let scheduler: any Scheduler

    package init(_ port: any StandbyPort, scheduler: any Scheduler, limits: FollowerLimits = FollowerLimits()) {
        self.port = port
        self.scheduler = scheduler
        self.limits = limits
    }

    func ask<Value>(
        _ request: ApplyRequest, at member: NodeID? = nil, for read: @escaping (ApplyAnswer) -> ApplyResult<Value>,
        then next: @escaping FollowCompletion<Value>
    ) {
        insist(then: next) { done in port.apply(request, at: member) { done(read($0)) } }
    }

    func askEachMember(
        _ request: ApplyRequest, for read: @escaping (ApplyAnswer) -> ApplyResult<Void>,
        then next: @escaping FollowCompletion<Void>
    ) {
        describe { result in
            guard let cluster = result.value(else: next) else { return }
            scheduler.runEach(of: cluster.makeRing().members[...], then: next) { member, done in
                let named: (ApplyAnswer) -> ApplyResult<Void> = { read($0).mapError { $0.needing(member.name) } }
                ask(request, at: member.id, for: named, then: done)
            }
        }
    }

    func perform(_ work: ApplyRequest.Work, at pass: Int, then next: @escaping FollowCompletion<Void>) {
        ask(.follow(work, pass: pass), for: \.asDone, then: next)
    }

    func describe(then next: @escaping FollowCompletion<ClusterDescription>) {
        insist(then: next) { port.describe(then: $0) }
    }

    func addTokens(_ row: ByteBuffer, then next: @escaping FollowCompletion<Void>) {
        insist(then: next) { port.addTokens(row, then: $0) }
    }

    func readRecord(then next: @escaping FollowCompletion<StandbyRecord?>) {
        ask(.readRecord, for: \.asRecord, then: next)
    }

    /// Stores the first record, unless there is one.
    func create(_ record: StandbyRecord, then next: @escaping FollowCompletion<Void>) {
        ask(.swapRecord(old: nil, new: record), for: \.asRecord) { next($0.map { _ in }) }
    }

    /// Edits the record. It fails as `overtaken` if a point was begun or finished meanwhile, or after a promotion.
    func update(
        _ old: StandbyRecord, then next: @escaping FollowCompletion<Void>,
        by edit: @escaping (inout StandbyRecord) -> Void
    ) {
        var new = old
        edit(&new)
        ask(.swapRecord(old: old, new: new), for: \.asRecord) { result in
            guard let stored = result.value(else: next) else { return }
            guard stored != new else { return next(.success(())) }
            guard let current = stored, current.archive == old.archive, current.reached == old.reached,
                current.applying == old.applying, !current.isPromoted
            else { return next(.failure(.overtaken)) }
            update(current, then: next, by: edit)
        }
    }

    /// Fails if the standby would not take a plain value of this size.
    func checkValue(ofSize byteCount: Int, then next: @escaping FollowCompletion<Void>) {
        let answered: FollowCompletion<Int> = {
            next($0.flatMap { byteCount <= $0 ? .success(()) : .failure(.valueTooLarge) })
        }
        ask(.readValueLimit, for: \.asLimit, then: answered)
    }

    private func insist<Value>(
        until end: Instant? = nil, then next: @escaping FollowCompletion<Value>,
        _ call: @escaping (@escaping (ApplyResult<Value>) -> Void) -> Void
    ) {
        let end = end ?? scheduler.now.advanced(by: limits.requests.patience)
        call { result in
            guard case .failure(let failure) = result, failure.kind == .unavailable, scheduler.now < end else {
                return next(result.mapError(FollowFailure.cluster))
            }
            scheduler.after(limits.requests.retryDelay) { insist(until: end, then: next, call) }
        }
    }
}

import Causality
import Coordinator
import PlantedBugs
import Ring
import StateMachines

/// What happens to a write that another node coordinates: replies, failures and alarms. The table at ``ForwardWork``
/// lists all events.
extension RequestShard {
    /// How often a write is sent to the same coordinator again. The last lease is longer than any deadline.
    private static let lateLimit = 4

    /// Handles an answer of the node that was asked to coordinate a write: its time, or the outcome of the write.
    mutating func forwardAnswered(
        _ call: CallID, _ response: PeerResponse, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        guard
            let (node, current, contacted) = forwards.change(
                call.slot, { ($0.plan.node(at: call.position), $0.current, $0.contacted) })
        else {
            if case .time(let time) = response {
                clocks.record(time) { node in view.ring.index(of: node).map { view.ring.members[Int($0)].bootID } }
            }
            return
        }
        guard current == call.position else {
            guard case .time(let time) = response else { return }
            // It is running, and only slower than expected.
            clocks.record(lateTime: time, of: node, at: now)
            takeOver(call, at: now, into: &effects)
            return
        }
        switch response {
        case .coordinated(_, let time?), .time(let time), .tooLate(let time):
            clocks.record(time, of: node, sent: contacted, at: now)
        default:
            clocks.markResponsive(node)
        }
        switch response {
        case .time:
            if case .asking = forwards[call.slot]?.state {
                send(call.slot, at: now, into: &effects)
            }
        case .tooLate:
            // It is running, but its disk or the network is slow: the next lease is longer.
            let lateCount = forwards[call.slot]?.delivery?.lateCount ?? 0
            guard lateCount < Self.lateLimit else {
                forwardFailed(call.slot, call.position, mayBeApplied: false, at: now, into: &effects)
                return
            }
            send(call.slot, lateCount: lateCount + 1, at: now, into: &effects)
        case .busy, .coordinated(.failed(.busy), _):
            // The client is to wait for this node's retry delay rather than the peer's.
            let refusal = KeyFailure.busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds)
            coordinatorRejected(call, refusal, at: now, into: &effects)
        case .coordinated(.failed(.storage(let what, outcome: .notApplied)), _):
            coordinatorRejected(call, .storage(what, outcome: .notApplied), at: now, into: &effects)
        case .coordinated(.failed(.full(let what, outcome: .notApplied)), _):
            coordinatorRejected(call, .full(what, outcome: .notApplied), at: now, into: &effects)
        case .coordinated(let response, _):
            guard let put = forwards.remove(call.slot)?.put else { return }
            busyReporter.countRequest(at: now, into: &effects)
            // Only the node of its client lets an operation fall back.
            let response: KeyResponse = put.request.operation.map { response.answering($0.insisting) } ?? response
            replyToWriter(response, to: put, at: now, into: &effects)
        case .differentView:
            guard let put = forwards[call.slot]?.put else { return }
            effects.emit(.observe(.disagreed))
            effects.emit(.exchangeNeeded(with: node))
            forwards.change(call.slot) { $0.state = .disagreed }
            forwards.setAlarm(retryTime(of: put.began, before: put.deadline, now: now), of: call.slot)
        case .failed, .damaged, .copy, .nonVotingCopy, .same, .stored, .storedButUnseen, .farewell, .lacksRoom:
            forwardFailed(call.slot, call.position, mayBeApplied: true, at: now, into: &effects)
        }
    }

    /// Sends the write to a node that has reported its time late, unless another node already has the write or this one
    /// has rejected it. Otherwise, a write could wait until its deadline for a node that has stopped, while the others
    /// are only slow.
    private mutating func takeOver(_ call: CallID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        guard let work = forwards[call.slot], case .asking = work.state,
            work.silent.contains(call.position) || !work.tried.contains(call.position)
        else { return }
        forwards.change(call.slot) { work in
            work.current = call.position
            work.tried.remove(call.position)
            work.silent.remove(call.position)
        }
        send(call.slot, at: now, into: &effects)
    }

    /// Handles a message that could not be sent.
    mutating func forwardNotSent(
        _ slot: SlotID, _ position: Int, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        // If it was only a question for the time, the coordinator may have the write.
        if let work = forwards[slot], work.current == position, work.isStale || work.delivery?.wasChecked ?? false {
            return
        }
        forwardFailed(slot, position, mayBeApplied: false, at: now, into: &effects)
    }

    /// Handles a coordinator that has rejected the write without any effect, and looks for another one.
    private mutating func coordinatorRejected(
        _ call: CallID, _ refusal: KeyFailure, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        forwards.change(call.slot) { $0.refusal = refusal }
        forwardFailed(call.slot, call.position, mayBeApplied: false, at: now, into: &effects)
    }

    /// Handles a coordinator that failed. Another one is only tried if this one certainly did not apply the write,
    /// and will not: otherwise the write could get two dots, or replace a newer one.
    ///
    /// - Parameter mayBeApplied: Whether the coordinator may have applied the write, if it has it.
    mutating func forwardFailed(
        _ slot: SlotID, _ position: Int, mayBeApplied: Bool, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        guard let work = forwards[slot], work.current == position else { return }
        if mayBeApplied, !work.put.isRead {
            switch work.state {
            case _ where PlantedBug.unknownWriteIsRetried.isPlanted:
                break
            case .asking, .disagreed:
                break
            case .sent(let delivery):
                guard let leaseEnd = delivery.leaseEnd, now < min(leaseEnd, work.put.deadline) else {
                    failAsUnknown(slot, work, at: now, into: &effects)
                    return
                }
                let end = min(leaseEnd, work.put.deadline)
                forwards.change(slot) { $0.state = .lost(delivery, end: end) }
                forwards.setAlarm(end, of: slot)
                return
            case .lost(_, let end):
                if end <= now { failAsUnknown(slot, work, at: now, into: &effects) }
                return
            }
        }
        forwards.change(slot) { $0.tried.insert(position) }
        tryNext(slot, at: now, into: &effects)
    }

    /// Fails a write that its coordinator may have applied.
    private mutating func failAsUnknown(
        _ slot: SlotID, _ work: ForwardWork, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        forwards.remove(slot)
        fail(
            .unavailable(
                required: requiredCount(of: work.put.options, work.plan), available: 0,
                missing: work.plan.members(at: PositionSet(work.current)), outcome: .unknown),
            work.put, at: now, into: &effects)
    }

    /// Handles the alarm of a forwarded write: its deadline, or a coordinator that has not replied.
    mutating func expireForward(_ slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        guard let work = forwards[slot] else { return }
        guard now < work.put.deadline else {
            forwards.remove(slot)
            fail(
                .timeout(
                    required: requiredCount(of: work.put.options, work.plan), available: 0,
                    missing: work.plan.members(at: PositionSet(work.current)),
                    outcome: work.delivery == nil || work.put.isRead ? .notApplied : .unknown),
                work.put, at: now, into: &effects)
            return
        }
        switch work.state {
        case .asking:
            clocks.markSilent(work.plan.node(at: work.current), at: now)
            forwards.change(slot) { $0.silent.insert(work.current) }
            forwardFailed(slot, work.current, mayBeApplied: false, at: now, into: &effects)
        case .sent(let delivery):
            check(delivery, of: slot, work, at: now, into: &effects)
        case .lost:
            forwardFailed(slot, work.current, mayBeApplied: true, at: now, into: &effects)
        case .disagreed where agrees(work.plan.placement, about: work.put.token):
            // The view of this node has not changed. The other node may keep its outdated view for long, and has not
            // applied the write, so try the next one.
            forwardFailed(slot, work.current, mayBeApplied: false, at: now, into: &effects)
        case .disagreed:
            restartForward(slot, at: now, into: &effects)
        }
    }

    /// Checks whether a coordinator that has the write is still running (``ForwardWork/Delivery``).
    private mutating func check(
        _ delivery: ForwardWork.Delivery, of slot: SlotID, _ work: ForwardWork, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        guard let leaseEnd = delivery.leaseEnd else {
            forwards.setAlarm(work.put.deadline, of: slot)
            return
        }
        let node = work.plan.node(at: work.current)
        var delivery = delivery
        var next = min(now.advanced(byNanoseconds: configuration.fallbackDelay), work.put.deadline)
        let hasFallenSick = view.sick.hasSlowDisk(node) && !work.plan.view.sick.hasSlowDisk(node)
        if clocks.hasReplied(node, since: delivery.checked), !hasFallenSick {
            // It is running, but its disk or its replicas are slow. Check again later.
            delivery.checked = now
            delivery.missedChecks = 0
        } else if leaseEnd <= now, delivery.missedChecks > 1 {
            // It can no longer apply the write, and has left the questions of two checks unanswered. One would not be
            // enough: a coordinator that is only slow still reports the outcome.
            forwardFailed(slot, work.current, mayBeApplied: true, at: now, into: &effects)
            return
        } else {
            clocks.markSilent(node, at: now)
            delivery.missedChecks += 1
            if leaseEnd > now { next = min(next, leaseEnd) }
        }
        delivery.wasChecked = true
        forwards.change(slot) { [delivery] in $0.state = .sent(delivery) }
        forwards.setAlarm(next, of: slot)
        effects.emit(.send(.time, to: node, call: CallID(.forwards, slot, position: work.current)))
    }
}

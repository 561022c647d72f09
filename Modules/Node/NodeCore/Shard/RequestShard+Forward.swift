import Causality
import Coordinator
import PlantedBugs
import Ring
import StateMachines

/// A write that another node coordinates: the choice of that node, and the messages to it. ``ForwardWork`` shows the
/// states of such a write, and `RequestShard+ForwardReplies.swift` handles what happens to it.
extension RequestShard {
    /// The greatest age of a clock's reading from which the lease of a distant coordinator counts, in nanoseconds.
    private static let distantFreshness: Int64 = 2_000_000_000

    /// Sends a write to another node, which coordinates it.
    mutating func forward(
        _ put: ReceivedPut, _ plan: ReplicaPlan, to chosen: Int, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        // `contact` sets the alarm.
        guard let slot = forwards.insert(ForwardWork(put: put, plan: plan, current: chosen), alarm: nil) else {
            fail(.busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds), put, at: now, into: &effects)
            return
        }
        contact(slot, at: now, into: &effects)
    }

    /// Looks for another coordinator, after the local store has rejected a write without any effect.
    mutating func coordinateElsewhere(_ work: ForwardWork, at now: Instant, into effects: inout Effects<RequestEffect>)
    {
        guard let slot = forwards.insert(work, alarm: work.put.deadline) else {
            fail(.busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds), work.put, at: now, into: &effects)
            return
        }
        forwardFailed(slot, work.current, mayBeApplied: false, at: now, into: &effects)
    }

    /// Begins a forwarded write again under the current view.
    mutating func restartForward(_ slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        guard let put = forwards.remove(slot)?.put else { return }
        beginPut(put.request, from: put.caller, began: put.began, deadline: put.deadline, at: now, into: &effects)
    }

    /// Chooses the next coordinator, which can be this node, or fails the write if none is left.
    mutating func tryNext(_ slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        guard var work = forwards[slot] else { return }
        // A fallback does not have the copies of the owners that rejected the write, so it cannot check a precondition.
        let isSloppy =
            work.put.options.sloppy && (work.refusal == nil || !work.put.request.dependsOnValue)
        var choice = chooseCoordinator(of: &work.plan, besides: work.tried, isSloppy: isSloppy, at: now)
        // A node without the data can neither check a precondition nor replace earlier values, so the silent nodes are
        // asked again first: once for a sloppy write without a precondition, and until the deadline for any other.
        let needsNoHolder = isSloppy && !work.put.request.dependsOnValue && work.rounds > 0
        let isAcceptable = choice.map { needsNoHolder || work.plan.map.holders.contains($0) } ?? false
        if !isAcceptable, !work.silent.isEmpty {
            work.tried = work.tried - work.silent
            work.silent = []
            work.rounds += 1
            // `chooseCoordinator` would avoid the silent nodes, but it is their turn.
            choice = work.plan.map.coordinator(besides: work.tried, isSloppy: isSloppy)
        }
        guard let next = choice else {
            forwards.remove(slot)
            fail(work.refusal ?? unavailable(work.put.options, work.plan), work.put, at: now, into: &effects)
            return
        }
        guard work.plan.node(at: next) != view.own else {
            // The copy of a coordinator only counts if its view of the partition is that of the plan.
            guard agrees(work.plan.placement, about: work.put.token) else {
                restartForward(slot, at: now, into: &effects)
                return
            }
            forwards.remove(slot)
            coordinate(work.put, work.plan, as: next, rejectedBy: work.tried, at: now, into: &effects)
            return
        }
        work.current = next
        forwards.change(slot) { $0 = work }
        contact(slot, at: now, into: &effects)
    }

    /// Sends the write to its current coordinator if that was heard from just now. Otherwise asks for its time first.
    private mutating func contact(_ slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        guard
            let (node, understandsLeases) = forwards.change(
                slot, { ($0.plan.node(at: $0.current), $0.plan.understandsLeases(at: $0.current)) })
        else { return }
        // A question to a near node costs little, and saves the write if that node has frozen.
        let isCostly: Bool = view.distances.roundTrip(to: node) > 0 && !clocks.isSilent(node, at: now)
        let freshness: Int64 = isCostly ? Self.distantFreshness : configuration.leaseFreshness
        guard configuration.leaseDuration > 0, understandsLeases,
            !clocks.hasReplied(node, since: now.advanced(byNanoseconds: -freshness))
        else {
            send(slot, at: now, into: &effects)
            return
        }
        guard let work = forwards[slot] else { return }
        let patience = clocks.patience(with: node, within: configuration.coordinatorPatience) << min(work.rounds, 8)
        forwards.change(slot) { work in
            work.state = .asking
            work.contacted = now
        }
        forwards.setAlarm(min(now.advanced(byNanoseconds: patience), work.put.deadline), of: slot)
        effects.emit(.send(.time, to: node, call: CallID(.forwards, slot, position: work.current)))
    }

    /// Sends the write to its current coordinator. The timeout is a little less than the remaining time, so that the
    /// response arrives before the deadline. The write takes this node's default W along, because the coordinator may
    /// have another.
    ///
    /// - Parameter lateCount: How often this coordinator has rejected the write because its lease had ended. Each time,
    ///   the lease is four times as long.
    mutating func send(
        _ slot: SlotID, lateCount: Int = 0, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        let (clocks, leaseDuration, fallbackDelay) = (clocks, configuration.leaseDuration, configuration.fallbackDelay)
        let (defaultWrite, freshness) = (configuration.write.clamped, configuration.leaseFreshness)
        // Changed in place, because copying the entry is expensive.
        let next = forwards.change(slot) { work -> (message: RequestEffect, alarm: Instant) in
            let (node, deadline) = (work.plan.node(at: work.current), work.put.deadline)
            let age: Int64 = clocks.age(ofTimeOf: node, at: now)
            let duration: Int64 = leaseDuration << (2 * lateCount) + (leaseDuration > 0 && age > freshness ? age : 0)
            let (lease, end) =
                work.plan.understandsLeases(at: work.current)
                ? clocks.lease(for: node, duration: duration, before: deadline)
                : (nil, nil)
            work.state = .sent(ForwardWork.Delivery(leaseEnd: end, lateCount: lateCount, checked: now))
            work.contacted = now
            let left = now.nanoseconds(to: deadline)
            let request: WriteRequest = work.put.request.forwarded(
                timeout: max(left - min(left / 10, 50_000_000), 1_000_000), defaultWrite: defaultWrite)
            return (
                .send(
                    .coordinate(request, view: work.plan.placement, lease: lease), to: node,
                    call: CallID(.forwards, slot, position: work.current)),
                lease == nil ? deadline : min(now.advanced(byNanoseconds: fallbackDelay), deadline)
            )
        }
        guard let next else { return }
        forwards.setAlarm(next.alarm, of: slot)
        effects.emit(next.message)
    }
}

extension WriteRequest {
    fileprivate func forwarded(timeout: Int64, defaultWrite: QuorumSize) -> WriteRequest {
        switch self {
        case .plain(var request):
            (request.options.timeout, request.options.write) = (timeout, request.options.write ?? defaultWrite)
            return .plain(request)
        case .atomic(var command):
            command.timeout = timeout
            return .atomic(command)
        }
    }
}

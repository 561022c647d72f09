import Coordinator
import PlantedBugs
import StateMachines

/// The orderly stop of a coordinator, which leaves no forwarded write with an unknown outcome.
///
/// A stopping node rejects further writes, and answers those that it has. Others may still be on their way when it
/// closes its connections. So its last response on each says that it has applied none that it has not answered, like
/// `GOAWAY` in HTTP/2, and their senders choose another coordinator.
extension RequestShard {
    /// Returns that last response, whose ID is ``CallID/farewell``, or `nil` if the shard cannot promise that.
    package func farewell(at now: Instant) -> PeerResponse? {
        let owesOutcome: Bool =
            puts.ids.contains { puts[$0].map { $0.put.isFromPeer && !$0.coordination.hasReplied } ?? false }
            || submitted.ids.contains { submitted[$0]?.put.isFromPeer ?? false }
        return isStopping && (!owesOutcome || PlantedBug.farewellComesTooEarly.isPlanted)
            ? .farewell(time(at: now)) : nil
    }

    /// Handles the farewell of the node whose clock has this time.
    mutating func coordinatorStops(_ time: NodeTime, at now: Instant, into effects: inout Effects<RequestEffect>) {
        // Without its clock, a further write asks for its time first, and so is not sent.
        guard let node = clocks.forget(bootID: time.bootID) else { return }
        for slot in forwards.ids {
            // A write whose connection was lost went over an earlier one, and its response may be lost too.
            guard let work = forwards[slot], case .sent = work.state, work.plan.node(at: work.current) == node else {
                continue
            }
            forwardFailed(slot, work.current, mayBeApplied: false, at: now, into: &effects)
        }
    }
}

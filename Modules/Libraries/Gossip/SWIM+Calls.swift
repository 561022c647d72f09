import PlantedBugs
import StateMachines

// Calls over the reliable channel to members that do not reply to datagrams, like memberlist's fallback to TCP.
extension SWIM {
    /// The score at which UDP counts as blocked. A probe that only a call answered adds 1, one that a datagram answered
    /// subtracts 2, so occasional packet loss does not reach it.
    private static let blockedProbeCount = 4

    /// Handles a reply over the reliable channel: the member is alive, even if its datagrams were lost.
    mutating func callAnswered(by id: NodeID, at address: GossipAddress) {
        guard isTakingPart, id != own.id else { return }
        if let slot = probe, case .probe(var asked) = flights[slot], asked.target == id {
            asked.hasAnsweredCall = true
            flights[slot] = .probe(asked)
        }
        if PlantedBug.lostAreNotLookedFor.isPlanted { return }
        let isKnown = table.status(of: id) == .alive && table.address(of: id) == address
        if !isKnown {
            // In the exchange, the member can refute its status or publish its new address.
            pushPullCandidate = address
        }
    }

    /// Records whether a probe was answered by a datagram or only by a call.
    mutating func recordDatagramDelivery(of id: NodeID, pass: Bool, into effects: inout Effects<GossipEffect>) {
        guard let index = table.index(of: id), let entry = table.entries[index],
            !pass || entry.unansweredProbes > 0
        else { return }
        let count = pass ? max(0, entry.unansweredProbes - 2) : min(Self.blockedProbeCount, entry.unansweredProbes + 1)
        let isBlocked = count == Self.blockedProbeCount || entry.isBlocked && count > 0
        _ = table.update(index) { entry in
            entry.unansweredProbes = count
            entry.isBlocked = isBlocked
        }
        if isBlocked != entry.isBlocked {
            effects.emit(.observe(isBlocked ? .datagramsBlocked(entry.member) : .datagramsPass(entry.member)))
        }
    }
}

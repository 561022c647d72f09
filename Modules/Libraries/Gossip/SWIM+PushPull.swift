import PlantedBugs
import StateMachines

// Push-pull: the exchange of full states over the reliable channel, when a member joins, periodically, and with members
// that may know more.
extension SWIM {
    /// The number of seeds that are asked per period while no other member is known to be alive.
    private static let firstSeedCount = 3
    /// The number of periods after a start in which a member asks a seed that it does not know as a member yet. If many
    /// members start together, small groups of them would otherwise not find each other until the next periodic
    /// push-pull.
    private static let searchPeriods = 30

    mutating func askSeeds(into effects: inout Effects<GossipEffect>) {
        // While there are members to probe, bad health makes the periods longer. The search must not slow down too.
        let count = Self.firstSeedCount * (rotation.isEmpty ? 1 : health.score + 1)
        for _ in 0..<min(count, seeds.count) {
            askNextSeed(into: &effects) { _ in true }
        }
    }

    /// Runs the periodic push-pull.
    mutating func pushPull(at now: Instant, into effects: inout Effects<GossipEffect>) {
        setDeadline(now.advanced(byNanoseconds: timing.pushPullInterval), for: .pushPull)
        dropTombstones(at: now, into: &effects)
        guard phase == .running else { return }
        let chosen = rotation.sample(1, using: &generator) { table.status(of: $0) == .alive }
        if let id = chosen.first, let address = table.address(of: id) {
            effects.emit(.pushPull(state, to: address))
        }
        askUnknownSeed(into: &effects)
    }

    /// Asks a seed that is not a known member. Two groups that formed independently can only find each other through
    /// the seeds.
    private mutating func askUnknownSeed(into effects: inout Effects<GossipEffect>) {
        if PlantedBug.lostAreNotLookedFor.isPlanted { return }
        guard !seeds.isEmpty else { return }
        let known = Set(table.entries.compactMap { $0.flatMap { $0.member.status.isProbed ? $0.member.address : nil } })
        askNextSeed(into: &effects) { !known.contains($0) }
    }

    /// Starts at most one extra exchange per period: with a member that may know others, or else with seeds.
    mutating func startExtraPushPull(into effects: inout Effects<GossipEffect>) {
        guard phase == .running else { return }
        if let address = pushPullCandidate {
            pushPullCandidate = nil
            effects.emit(.pushPull(state, to: address))
        } else if !table.entries.contains(where: { $0?.member.status == .alive }) {
            // Several at a time, because some of them may have failed or moved. Suspects do not count: nobody can
            // confirm the suspicions, so they last long.
            askSeeds(into: &effects)
        } else if periods <= Self.searchPeriods {
            askUnknownSeed(into: &effects)
        }
    }

    private mutating func askNextSeed(into effects: inout Effects<GossipEffect>, where passes: (GossipAddress) -> Bool)
    {
        for _ in seeds.indices {
            seedPosition = (seedPosition + 1) % seeds.count
            if passes(seeds[seedPosition]) {
                return effects.emit(.pushPull(state, to: seeds[seedPosition]))
            }
        }
    }

    mutating func answer(
        _ state: GossipState, _ id: PushPullID, at now: Instant, into effects: inout Effects<GossipEffect>
    ) {
        guard isTakingPart else { return effects.emit(.refusePushPull(id, .notTakingPart)) }
        guard state.cluster == cluster else {
            effects.emit(.observe(.wrongCluster(state.cluster)))
            return effects.emit(.refusePushPull(id, .wrongCluster))
        }
        take(state, at: now, into: &effects)
        effects.emit(.answerPushPull(id, self.state))
    }

    mutating func take(_ state: GossipState, at now: Instant, into effects: inout Effects<GossipEffect>) {
        guard isTakingPart else { return }
        guard state.cluster == cluster else { return effects.emit(.observe(.wrongCluster(state.cluster))) }
        handle(state.members, inPushPullWith: state.sender, at: now, into: &effects)
    }

    /// The records of all known members, with this one first. O(n).
    package var state: GossipState {
        let others = table.entries.compactMap { $0?.update }
        return GossipState(cluster: cluster, sender: own.id, members: [GossipUpdate(own)] + others)
    }
}

import Ring
import StateMachines

extension ClusterFormation {
    /// Returns why this node must not take part if its seeds stand for so many nodes, and what to do; `nil` if it may.
    ///
    /// Two groups of the expected size create two clusters if they cannot reach each other. The seeds and the number of
    /// replicas both show how many nodes there are at least.
    package func objection(withSeeds seedCount: Int) -> String? {
        let least: Int = max(seedCount, configuration.replicas)
        guard 2 * expected <= least else { return nil }
        let counted: String = seedCount == least ? "addresses of its seeds" : "replicas"
        return "this node does not create a cluster, because --expect \(expected) is not more than half of the "
            + "\(least) \(counted), so two clusters could form: start all new nodes with their number as --expect, "
            + "at least \(least / 2 + 1); if the cluster exists already, this node joins once a member answers as a seed"
    }

    /// Returns which active node has other parameters, and what to do; `nil` if there is none.
    package func disagreement(at now: Instant) -> String? {
        guard let other = peers.first(where: { isActive($0, at: now) && !hasSameParameters($0.note) })?.note else {
            return nil
        }
        return
            "\(NewNode(other.member)) is configured to form a cluster of \(describe(other)), and this node one of \(describe(note(at: now))): give all of them the same --expect, --partitions, --replicas and --hash"
    }

    /// Returns a sentence for the log: what this node is waiting for, and what to do about it.
    package func obstacle(at now: Instant) -> String {
        if let disagreement = disagreement(at: now) { return disagreement }
        let notes = activeNotes(at: now)
        if let promise = record.promise {
            if promise.id != record.node, !notes.contains(where: { $0.member.id == promise.id }) {
                return describeMissing(
                    promise, since: peer(promise.id)?.receivedAt, at: now, "this node has promised to follow")
            }
            if promise.id == record.node, let missing = missingFounder(at: now) { return missing }
        }
        guard notes.count + 1 >= expected else {
            let others = notes.isEmpty ? "no other" : notes.map { "\(NewNode($0.member))" }.joined(separator: ", ")
            return
                "\(expected) new nodes form the cluster together, and this one knows \(others): start the missing ones with the same --expect, and with a --seed through which they find each other"
        }
        return "\(expected) new nodes are about to form the cluster"
    }

    /// Describes a node that this candidate is waiting for: one that has promised to follow it and does not answer, or
    /// the missing node that an active one has promised to follow instead.
    private func missingFounder(at now: Instant) -> String? {
        for peer in peers where peer.note.promise?.id == record.node && !isActive(peer, at: now) {
            return describeMissing(
                NewNode(peer.note.member), since: peer.receivedAt, at: now, "the new cluster is waiting for")
        }
        for note in activeNotes(at: now) {
            guard let promise = note.promise, promise.id != record.node, promise.id != note.member.id,
                !(peer(promise.id).map { isActive($0, at: now) } ?? false)
            else { continue }
            return describeMissing(
                promise, since: peer(promise.id)?.receivedAt, at: now, "\(note.member.name) has promised to follow")
        }
        return nil
    }

    private func describeMissing(
        _ node: NewNode, since last: Instant?, at now: Instant, _ relation: String
    ) -> String {
        let seconds = last.map { " for \((now.nanoseconds - $0.nanoseconds) / 1_000_000_000) s" } ?? ""
        return
            "\(relation) \(node), which has not answered\(seconds): start it again with its data directory; if that is lost, stop all new nodes, delete their data directories, which contain no data yet, and start them again"
    }

    private func isActive(_ peer: Peer, at now: Instant) -> Bool {
        now < peer.receivedAt.advanced(by: Self.activityTimeout)
    }

    private func describe(_ note: FormationNote) -> String {
        "\(note.expected) nodes, \(note.configuration.partitions) partitions, \(note.configuration.replicas) replicas and \(note.configuration.hash) hashes"
    }
}

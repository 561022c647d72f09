import Ring
public import StateMachines
import WireFormat

extension ClusterFormation {
    /// Returns a sentence for the log: what this node is waiting for, and what to do about it.
    public func obstacle(at now: Instant) -> String {
        if let other = peers.first(where: { isActive($0, at: now) && !hasSameParameters($0.note) })?.note {
            return
                "\(NewNode(other.member)) is configured to form a cluster of \(describe(other)), and this node one of \(describe(note(at: now))): give all of them the same --expect, --partitions, --replicas and --hash"
        }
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

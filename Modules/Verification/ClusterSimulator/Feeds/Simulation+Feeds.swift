import Causality
import Coordinator
import Histories
import KeyQueries
import NodeControl
import Ring
import SimulatedNode
import StateMachines
import Storage

/// The rules for ordered listings and feeds.
extension Simulation {
    /// Passes an answer to its consumer, and judges it.
    func check(_ answer: QueryAnswer, to number: Int) -> Violation? {
        guard let (before, after) = feeds?.receive(answer, to: number), let open = before.open else { return nil }
        var known: KnownWrites = KnownWrites(before: open.began)
        if rules.listingsAreComplete, !formerMembers.contains(open.host.id) {
            known.strictCopies = world.ring.replicas - QuorumSize.quorum.resolved(owners: world.ring.replicas) + 1
        }
        switch (answer, open.query) {
        case (.changes(let page), _) where page.changes.contains(where: { ClosedKeys.contains($0.key) }):
            return Violation(.listingsAreComplete, "a feed has the key of a group")
        case (.range(let page), .range(let request)):
            if hasFixedOwners { known.sloppyCopies = page.missing.count + 1 }
            return check(page, to: request, knowing: known)
        case (.changes(let page), _) where !page.hasMore && page.silentMembers == 0:
            let keys: [KeyHistory] = workload.history.keys.filter { $0.key.begins(with: after.consumer.prefix) }
            return keys.lazy.compactMap { self.check(after.consumer, of: $0, knowing: known) }.first
        case (.resync(let reason), _):
            world.report("a consumer has to list its keys again: \(reason)")
            let pause: Int64 = world.now - before.caughtUp
            guard rules.allCopiesCount, hasFixedOwners, pause < world.options.feeds.history.nanoseconds else {
                return nil
            }
            return Violation(
                .feedsResume, "a consumer that had caught up \(Duration.nanoseconds(pause)) ago is told: \(reason)")
        default:
            return nil
        }
    }

    /// Waits until each consumer's map is what the final reads have found, and stops the consumers.
    func finishFeeds() throws(Violation) {
        guard let feeds else { return }
        try awaitEqualMaps(of: feeds)
        feeds.isStopped = true
        // The reads of an open query would repair the replicas that the next phase makes differ.
        try run(for: 40 * FaultInjector.second) { _ in feeds.clients.allSatisfy { $0.open == nil } }
    }

    private func awaitEqualMaps(of feeds: FeedClients) throws(Violation) {
        // Several lost disks can take a state with them that a consumer has got. A damaged store answers no query.
        guard injector.disksLost <= 1, world.hosts.allSatisfy({ $0.node?.reader.isComplete ?? true })
        else { return }
        var violation: Violation?
        try run(for: 4 * world.options.feeds.history.nanoseconds + 60 * FaultInjector.second) { _ in
            violation = feeds.clients.lazy.compactMap { self.difference(of: $0.consumer) }.first
            return violation == nil
        }
        try endRun(if: violation)
    }

    private func difference(of consumer: FeedConsumer) -> Violation? {
        guard consumer.listing == nil else {
            return Violation(.goodput, "a consumer cannot list its keys after the faults")
        }
        // No clock is behind this, so a value that a node has taken for expired does not count.
        let time: UInt64 = (world.hosts.map(world.wall).max() ?? 0) + 86_400_000
        for (index, key) in workload.history.keys.enumerated()
        where auditedKeys[index] && key.key.begins(with: consumer.prefix) {
            let (own, cluster): ([Dot], [Dot]) =
                (consumer.values(of: key.key, at: time), audited[index]?.liveSiblings(at: time).map(\.dot) ?? [])
            guard own != cluster else { continue }
            return Violation(
                .feedsAreComplete, "in the end a consumer has \(own), and the cluster \(cluster)", key: key.name)
        }
        return nil
    }

    /// Checks what a consumer has of a key after all members have reported everything.
    private func check(_ consumer: FeedConsumer, of key: KeyHistory, knowing known: KnownWrites) -> Violation? {
        let values: [Sibling] = consumer.states[key.key]?.siblings.filter { $0.content != .tombstone } ?? []
        if values.isEmpty, let write = known.lastingWrite(of: key) {
            return Violation(
                .feedsAreComplete, "a consumer that has caught up lacks write \(write)", key: key.name, writes: [write])
        }
        let replaced: WriteSet = known.replacedWrites(of: key)
        let stale: Int? = key.writes.indices.first { number in
            replaced.contains(number) && values.contains { $0.expiry == 0 && $0.dot == key.writes[number].dot }
        }
        return stale.map {
            Violation(
                .feedsAreComplete, "a consumer that has caught up has the replaced write \($0)", key: key.name,
                writes: [$0])
        }
    }

    private func check(_ page: ListedRange, to request: RangeRequest, knowing known: KnownWrites) -> Violation? {
        var candidates: [KeyHistory] = workload.history.keys.filter { key in
            request.range.contains(key.key)
                && page.next?.key.map { !$0.precedes(key.key, isReversed: request.isReversed) } ?? true
        }
        candidates.sort { $0.key.precedes($1.key, isReversed: request.isReversed) }
        return known.check(page.entries.map(\.key), against: candidates, limit: request.limit)
    }
}

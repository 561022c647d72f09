import StateMachines

/// The part of a context that a client is given.
///
/// A key's context gains an entry whenever a node coordinates its first write after a crash, and no entry can be
/// removed from a stored copy. A client needs only the dots of the siblings that it has read: a write replaces no more
/// than its context, so leaving dots out loses nothing. The other dots spare a stale coordinator from keeping a value
/// that those siblings had replaced, until it meets a copy that knows better. So the most recent ones fill the limit.
package struct ContextAbridgement: Sendable {
    /// The number of entries up to which a context is complete.
    package let entryLimit: Int

    /// For HTTP, which has a context in two headers. They stay within the 4 KiB that proxies allow by default.
    package static let headers = ContextAbridgement(entryLimit: 48)
    /// For the binary protocol, well within what nodes accept from clients (``CausalityLimits/client``).
    package static let messages = ContextAbridgement(entryLimit: 1_024)

    /// Returns the context for a client that has read the object.
    package func context(of object: Object) -> CausalContext {
        abridge(object.context, keeping: object.siblings.lazy.map(\.dot))
    }

    /// Returns the context for a client whose write has this dot (``WriteContext/following(_:)``).
    package func context(following dot: Dot, seeing seen: WriteContext) -> CausalContext {
        abridge(seen.following(dot), keeping: CollectionOfOne(dot))
    }

    private func abridge(_ context: CausalContext, keeping dots: some Collection<Dot>) -> CausalContext {
        guard context.entryCount > entryLimit else { return context }
        // The entries of a node are sorted by epoch, so the last one has rank 0.
        var ranked: [(rank: Int, entry: Dot)] = []
        for entry in context.vector.entries.reversed() {
            let rank = ranked.last.map { $0.entry.actor.node == entry.actor.node ? $0.rank + 1 : 0 } ?? 0
            ranked.append((rank, entry))
        }
        let recent = ranked.sorted { $0 < $1 }.prefix(max(entryLimit - dots.count, 0)).map(\.entry)
        var abridged = CausalContext(VersionVector(recent + dots.filter(context.vector.contains)))
        for dot in dots { abridged.insert(dot) }
        return abridged
    }
}

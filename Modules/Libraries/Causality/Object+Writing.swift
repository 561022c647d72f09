import PlantedBugs
import StateMachines

extension Object {
    /// Applies a write to this copy, and returns its dot.
    ///
    /// The write replaces the siblings that its writer has seen. The copy also merges the writer's context, which may
    /// come from another replica and contain writes that are unknown here (`sync(context, S)` in DVVSet's update).
    ///
    /// A delete writes a tombstone with a timestamp and a dot of its own. Last-write-wins compares the timestamp. The
    /// dot lets repair detect that a copy lacks the delete, and keeps a concurrently written value as a sibling. A
    /// delete that only emptied the object would have neither.
    ///
    /// - Parameters:
    ///   - content: The value or the tombstone to write.
    ///   - expiry: The time at which the value expires, in wall-clock milliseconds since 1970; 0 for never.
    ///   - timestamp: The time of the coordinator's clock.
    ///   - seen: The writes that the writer has seen.
    ///   - actor: The coordinator, in the epoch that ``KeyEpoch`` decides. It must not be behind `seen`, see
    ///     ``needsFreshEpoch(for:incoming:)``: the new counter is always greater than all known ones, but a dot that
    ///     was forgotten everywhere could be issued again.
    /// - Complexity: O(n + m) in the sizes of the object and of the writer's context. Allocates nothing if the object
    ///   is not shared and has spare capacity.
    @discardableResult
    public mutating func write(
        _ content: consuming Sibling.Content, expiry: UInt64 = 0, timestamp: HybridTimestamp,
        seeing seen: WriteContext, as actor: ActorID
    ) -> Dot {
        guard register == nil else {
            return writeBesideVote(content, expiry: expiry, timestamp: timestamp, seeing: seen, as: actor)
        }
        switch seen {
        case .everythingHere:
            siblings.removeAll(keepingCapacity: true)
        case .seen(let seen):
            if !seen.isEmpty {
                siblings.removeAll { seen.contains($0.dot) }
                context.merge(seen)
            }
        }
        let dot = Dot(actor: actor, counter: context.highestCounter(of: actor) + 1)
        precondition(dot.counter <= Dot.counterLimit, "\(actor) has no counters left: KeyEpoch was not asked")
        context.insert(dot)
        if PlantedBug.clocksArePruned.isPlanted {
            context = CausalContext(VersionVector(context.vector.entries.suffix(3) + [dot]))
        }
        insert(Sibling(dot: dot, timestamp: timestamp, expiry: expiry, content: content))
        return dot
    }

    /// Applies a plain write to a copy with a register. Its dot follows those of the vote too.
    private mutating func writeBesideVote(
        _ content: Sibling.Content, expiry: UInt64, timestamp: HybridTimestamp, seeing seen: WriteContext,
        as actor: ActorID
    ) -> Dot {
        let replaced = if case .seen(let seen) = seen { seen } else { context }
        let counter = max(context.highestCounter(of: actor), replaced.highestCounter(of: actor)) + 1
        precondition(counter <= Dot.counterLimit, "\(actor) has no counters left: KeyEpoch was not asked")
        let dot = Dot(actor: actor, counter: counter)
        changePlain { plain in
            plain.siblings.removeAll { replaced.contains($0.dot) }
            plain.context.merge(replaced)
            plain.context.insert(dot)
            plain.insert(Sibling(dot: dot, timestamp: timestamp, expiry: expiry, content: content))
        }
        return dot
    }

    /// The write that has made this object, if that had no context: it has replaced all other siblings.
    package var replacingWrite: Sibling? { siblings.last }

    /// Returns whether this copy knows a write that the object of a write without a context lacks. O(n + m).
    ///
    /// Replaced writes count, because a third copy may still have them as siblings. Later writes of the same
    /// coordinator, which have overtaken this one, do not. Neither do the siblings that are `isHarmless`.
    package func hasWrites(unseenBy write: Object, isHarmless: (Sibling) -> Bool = { _ in false }) -> Bool {
        guard !write.context.descends(from: context), let dot = write.replacingWrite?.dot else { return false }
        var seen: CausalContext = write.context
        for sibling in siblings where isHarmless(sibling) { seen.insert(sibling.dot) }
        return !seen.descends(from: context.ending(with: dot))
    }

    /// Returns the visible copy without the siblings that another one knows, for a quarantine. O(siblings × actors).
    ///
    /// The context loses their dots too, so that a merge does not take them for replaced. Its vector has no holes, so
    /// it also loses the later replaced dots of their actors: a merge may then keep more, but never less.
    package func withoutSiblings(knownTo other: CausalContext) -> Object {
        let unknown: [Sibling] = siblings.filter { !other.contains($0.dot) }
        var remaining: CausalContext = context
        for sibling in siblings where other.contains(sibling.dot) {
            remaining = remaining.ending(before: sibling.dot)
        }
        for sibling in unknown { remaining.insert(sibling.dot) }
        return Object(context: remaining, siblings: unknown)
    }

    /// Returns whether the object knows a write, and another has taken its place.
    package func hasReplaced(_ write: Dot) -> Bool { context.contains(write) && !siblings.contains { $0.dot == write } }

    /// Returns whether `incoming` contains a dot of `actor` that is unknown to this copy, which is `actor`'s own. Then
    /// `actor` has forgotten dots that it issued (or `incoming` is forged), and must not issue any more (riak_kv#1094).
    public func needsFreshEpoch(for actor: ActorID, incoming: CausalContext) -> Bool {
        incoming.highestCounter(of: actor) > context.highestCounter(of: actor)
    }
}

import StateMachines

/// What clients have seen of the four items of one round. It has to be strictly serializable.
///
/// The search is that of Wing and Gong ("Testing and Verifying Concurrent Objects", 1993), over all four items at once.
/// It is short, because each write reports what it has replaced, and a round has few unknown outcomes.
struct TableHistory {
    enum Fact {
        case equals(Int, ModelItem?)
        /// The item at a place does not have this colour, or with `nil` any.
        case lacks(Int, colour: Int?)

        func holds(in items: [ModelItem?]) -> Bool {
            switch self {
            case .equals(let place, let item): items[place] == item
            case .lacks(let place, let colour): items[place]?.colour.map { $0 != colour ?? $0 } ?? true
            }
        }
    }

    /// Something that has happened at one instant.
    struct Event {
        let began: Int64
        /// `nil` if it may have happened at any later time, or never.
        let ended: Int64?
        var facts: [Fact] = []
        var actions: [ModelAction] = []

        func fits(_ items: [ModelItem?]) -> Bool {
            facts.allSatisfy { $0.holds(in: items) } && actions.allSatisfy { $0.admits(items[$0.name.place]) }
        }
    }

    private struct Position: Hashable {
        /// The events that have not happened yet.
        var rest: [Int]
        var items: [ModelItem?] = ItemName.places.map { _ in nil }
    }

    var events: [Event] = []

    var story: [String] {
        events.sorted { $0.began < $1.began }.map { event in
            let end: String = event.ended.map { "\(Instant(nanoseconds: $0))" } ?? "any time"
            let actions: [String] = event.actions.map { "request \($0.writer): \($0.kind) of item \($0.name.place)" }
            return "\(Instant(nanoseconds: event.began)) to \(end): \(event.facts) \(actions)"
        }
    }

    var isSerializable: Bool {
        var (open, seen): ([Position], Set<Position>) = ([Position(rest: Array(events.indices))], [])
        while let position = open.popLast() {
            guard let firstEnd = position.rest.lazy.compactMap({ events[$0].ended }).min() else { return true }
            if seen.insert(position).inserted { open += successors(of: position, until: firstEnd) }
        }
        return false
    }

    /// Returns what can come next, the most likely last.
    private func successors(of position: Position, until time: Int64) -> [Position] {
        let ready: [Int] = position.rest.filter { events[$0].began <= time && events[$0].fits(position.items) }
        // It is never wrong to take a read as soon as it fits.
        let reads: [Int] = ready.filter { events[$0].actions.isEmpty }
        guard reads.isEmpty else {
            return [Position(rest: position.rest.filter { !reads.contains($0) }, items: position.items)]
        }
        func after(_ event: Int) -> Position {
            var next: Position = Position(rest: position.rest.filter { $0 != event }, items: position.items)
            for action in events[event].actions {
                next.items[action.name.place] = action.apply(to: next.items[action.name.place])
            }
            return next
        }
        let expiries: [Position] = ItemName.places.filter { position.items[$0]?.isDoomed == true }.map { place in
            var next: Position = position
            next.items[place] = nil
            return next
        }
        return ready.filter { events[$0].ended == nil }.map(after) + expiries
            + ready.filter { events[$0].ended != nil }.map(after)
    }
}

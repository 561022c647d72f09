import StateMachines
import TableEngine

/// The reads and writes of one round, with the records of its items. One order has to explain both.
///
/// It is the search of ``TableHistory``, in which each change also takes its item's next record, unless it can have
/// happened outside of all stretches. So it also judges writes with unknown outcomes, and records without images.
struct RecordedRound {
    /// It may be empty.
    typealias Span = (from: Int64, until: Int64)

    struct Entry {
        let record: StreamRecord
        let old: ModelItem?
        let new: ModelItem?
        let span: Span
        /// The place of its stretch among those of its table.
        let stretch: Int
    }

    private struct Position: Hashable {
        var rest: [Int]
        var items: [ModelItem?] = ItemName.places.map { _ in nil }
        /// The number of each item's records that are explained.
        var taken: [Int] = ItemName.places.map { _ in 0 }
    }

    private static let positionLimit: Int = 200_000

    let events: [TableHistory.Event]
    /// For each place, its records, and the times that each stretch of its table covers.
    let entries: [[Entry]]
    let coverages: [[Span]]

    var story: [String] {
        func text(_ span: Span) -> String {
            [span.from, span.until].map { $0 == .max ? "the end" : "\(Instant(nanoseconds: $0))" }.joined(
                separator: " to ")
        }
        return TableHistory(events: events).story
            + entries.joined().map { "\(text($0.span)): \($0.record.summary) in stretch \($0.stretch)" }
            + coverages.enumerated().map { "the stretches of item \($0) cover \($1.map(text))" }
    }

    /// Returns whether there is such an order, or `nil` if the search takes too long.
    func search() -> Bool? {
        var open = [Position(rest: Array(events.indices))]
        var seen: Set<Position> = []
        while let position = open.popLast() {
            let firstEnd = position.rest.lazy.compactMap { events[$0].ended }.min()
            if firstEnd == nil, position.taken == entries.map(\.count) { return true }
            guard seen.count < Self.positionLimit else { return nil }
            if seen.insert(position).inserted { open += successors(of: position, until: firstEnd ?? .max) }
        }
        return false
    }

    /// Returns what can come next, the most likely last.
    private func successors(of position: Position, until time: Int64) -> [Position] {
        let ready = position.rest.filter { events[$0].began <= time && events[$0].fits(position.items) }
        func without(_ done: [Int]) -> [Position] {
            [Position(rest: position.rest.filter { !done.contains($0) }, items: position.items, taken: position.taken)]
        }
        let reads = ready.filter { events[$0].actions.isEmpty }
        guard reads.isEmpty else { return without(reads) }
        func after(_ event: Int) -> [Position] {
            events[event].actions.reduce(without([event])) { positions, action in
                let new = action.apply(to: position.items[action.name.place])
                return positions.flatMap { change(action.name.place, to: new, in: (events[event].began, time), at: $0) }
            }
        }
        var all = ready.filter { events[$0].ended == nil }.flatMap(after)
        for case (let place, let item?) in position.items.enumerated() where item.isDoomed {
            let put = events.first { $0.actions.first?.writer == item.writer }
            all += change(place, to: nil, isExpiry: true, in: (put?.began ?? 0, time), at: position)
        }
        return all + ready.filter { events[$0].ended != nil }.flatMap(after)
    }

    /// Returns the positions after a change without a record and with one, as far as they are possible.
    private func change(_ place: Int, to new: ModelItem?, isExpiry: Bool = false, in span: Span, at position: Position)
        -> [Position]
    {
        let old = position.items[place]
        guard old != new else { return [position] }
        var next = position
        next.items[place] = new
        let previous = entries[place].prefix(position.taken[place]).last?.stretch
        let entry = entries[place].dropFirst(position.taken[place]).first
        // Once an item has a record, its later changes have one too, even if the stream is still being enabled.
        let due = coverages[place].indices.first { stretch in
            let coverage = coverages[place][stretch]
            guard stretch == previous else { return coverage.from < span.from && span.until < coverage.until }
            return stretch == entry?.stretch || span.until < coverage.until
        }
        let unrecorded = due == nil ? [next] : []
        let kind: ChangeNote.Kind = isExpiry ? .expire : old == nil ? .insert : new == nil ? .remove : .modify
        guard let entry, due == nil || due == entry.stretch, entry.record.note.kind == kind,
            entry.old == nil || entry.old == old, entry.new == nil || entry.new == new,
            entry.span.from <= span.until, span.from <= entry.span.until
        else { return unrecorded }
        next.taken[place] += 1
        return unrecorded + [next]
    }
}

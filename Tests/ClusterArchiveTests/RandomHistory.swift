import GroupSnapshots
import StateMachines

@testable import ClusterArchive

/// Random changes, bases, breaks and outages of three parts, written to an archive and kept as plain maps.
struct RandomHistory {
    static let parts: [PartID] = [.keys, .database(3), .table(7)]
    /// The last is longer than the bounds of a slice.
    static let prefixes: [String] = ["", "a", "ab", String(repeating: "k", count: 70)]

    let sample: SampleArchive
    var generator: SeededGenerator
    /// The rows at each point, from 0 on.
    private(set) var states: [[PartID: [String: String]]] = [[:]]

    init(seed: UInt64, points: Int) throws {
        sample = try SampleArchive(seed: seed, cipher: seed.isMultiple(of: 2) ? MarkingCipher() : nil)
        generator = SeededGenerator(seed: seed)
        for point in 1...points {
            var state = states[point - 1]
            try sample.addPoint { draft, writes in
                if generator.chance(1, in: 8) { draft.beginRound() }
                for id in Self.parts { writes += change(id, rows: &state[id, default: [:]], in: &draft) }
            }
            states.append(state)
        }
        try sample.addNote()
    }

    mutating func prefix() -> String { Self.prefixes[Int(generator.below(4))] }

    private mutating func change(
        _ id: PartID, rows: inout [String: String], in draft: inout PointDraft
    ) -> [SampleArchive.Write] {
        draft.define(id)
        let before = rows
        var changes: [ChangedRow] = []
        for _ in 0..<generator.below(12) {
            let key = prefix() + ["", "0", "1", "2", "3"][Int(generator.below(5))]
            rows[key] = generator.chance(1, in: 3) ? nil : String("\(generator.next())".prefix(Int(generator.below(9))))
            changes.append(ChangedRow(key, rows[key]))
        }
        if draft.number == 1 || generator.chance(1, in: 25) {
            draft.markBroken(id)
            changes = []
        }
        var writes: [SampleArchive.Write] = [(id, .changes, changes)]
        if let base = draft[id]?.nextBase {
            let rest = ChangedRow.sorted(rows).drop { $0.key.precedes(base.cursor ?? ByteBuffer()) }
            let count = Int(generator.below(10))
            writes.append((id, .slice, Array(rest.prefix(count))))
            draft.advanceBase(of: id, to: rest.dropFirst(count).first?.key)
        }
        if generator.chance(1, in: 15) {
            draft.markUnreadable(id)
            rows = before
        }
        return writes
    }
}

import StateMachines
import Testing

@testable import Storage

@Suite("The index")
struct TokenIndexTests {
    private func slot(_ sequence: UInt64) -> Slot {
        Slot(
            hash: sequence &* 31, sequence: sequence, segment: 3, offset: 64, byteCount: 80, oldest: 2, state: .lasting)
    }

    private func entries(of index: borrowing TokenIndex) -> [ScanCursor] {
        var entries: [ScanCursor] = []
        index.walk(from: 0, after: nil, through: .max) { token, slot in
            entries.append(ScanCursor(token: token, sequence: slot.sequence))
            return true
        }
        return entries
    }

    @Test("prefetching is safe for any token", arguments: [0, 40] as [UInt64])
    func prefetching(shift: UInt64) {
        var generator = SeededGenerator(seed: 1)
        var index = TokenIndex()
        let tokens = (0...TokenIndex.cachedRecordLimit).map { _ in generator.next() >> shift }.sorted()
        for (sequence, token) in tokens.enumerated() { index.insert(token, slot(UInt64(sequence))) }
        index.prefetch([0, .max] + tokens.prefix(100) + tokens.suffix(100) + (0..<100).map { _ in generator.next() })
        #expect(entries(of: index).map(\.token) == tokens)
    }

    @Test("after random inserts and removals, it equals a sorted array", arguments: [0, 3, 40] as [UInt64])
    func model(bits: UInt64) {
        // With few bits, many entries have the same token.
        var generator = SeededGenerator(seed: 9 + bits)
        var index = TokenIndex()
        var model: Set<ScanCursor> = []
        var oldest: [ScanCursor] = []
        for sequence in 1...1500 as ClosedRange<UInt64> {
            if generator.chance(2, in: 3) || sequence < 500 {
                let token = generator.next() & (UInt64(1) << bits - 1)
                index.insert(token, slot(sequence))
                model.insert(ScanCursor(token: token, sequence: sequence))
            } else if let some = oldest.popLast() {
                #expect(index.remove(some.token, sequence: some.sequence) != nil)
                model.remove(some)
            }
            if oldest.isEmpty { oldest = model.sorted { $0.sequence > $1.sequence }.suffix(100) }
        }
        var sorted = model.sorted { ($0.token, $0.sequence) < ($1.token, $1.sequence) }
        #expect(entries(of: index) == sorted)
        #expect(index.usage == SpaceUsage(records: sorted.count, bytes: sorted.count * 80))
        #expect(sorted.allSatisfy { index.slot(of: $0.token, sequence: $0.sequence)?.sequence == $0.sequence })
        #expect(index.slot(of: 1, sequence: 0) == nil)
        // Remove everything, from the middle.
        while !sorted.isEmpty {
            let some = sorted.remove(at: sorted.count / 2)
            index.remove(some.token, sequence: some.sequence)
            if sorted.count % 500 == 0 { #expect(entries(of: index) == sorted) }
        }
        #expect(index.usage == SpaceUsage())
    }

    @Test func `a record takes the place of another only if that is the last of its token`() {
        var index = TokenIndex()
        // Several leaves, so that the two records of some tokens are in different ones.
        var expected = [ScanCursor(token: 0, sequence: 0)]
        for token in 1...500 as ClosedRange<UInt64> {
            expected += [1, 2].map { ScanCursor(token: token, sequence: 2 * token + $0) }
        }
        for cursor in expected { index.insert(cursor.token, slot(cursor.sequence)) }
        for place in expected.indices {
            let (old, next) = (expected[place], 10_000 + UInt64(place))
            let replaced = index.supersede(old.token, sequence: old.sequence, by: slot(next))
            #expect(replaced?.sequence == (place.isMultiple(of: 2) ? old.sequence : nil))
            if replaced != nil { expected[place] = ScanCursor(token: old.token, sequence: next) }
        }
        #expect(index.supersede(1, sequence: 4, by: slot(20_000)) == nil)
        #expect(entries(of: index) == expected)
        #expect(index.usage == SpaceUsage(records: 1001, bytes: 1001 * 80))
    }

    @Test(arguments: [false, true])
    func `branches split and vanish without losing entries`(isSkewed: Bool) {
        var generator = SeededGenerator(seed: 5)
        let tokens = (0..<30_000).map { _ in generator.next() >> (isSkewed ? generator.below(50) : 0) }
        let cursors = tokens.enumerated().map { ScanCursor(token: $1, sequence: UInt64($0)) }
        let sorted = cursors.sorted { ($0.token, $0.sequence) < ($1.token, $1.sequence) }
        var index = TokenIndex()
        for cursor in cursors { index.insert(cursor.token, slot(cursor.sequence)) }
        #expect(entries(of: index) == sorted)

        // A branch has at most 16,384 entries, so this empties the first. Afterwards, entries arrive below the first
        // one that is left.
        let lower = sorted.prefix(20_000)
        #expect(lower.allSatisfy { index.remove($0.token, sequence: $0.sequence) != nil })
        #expect(entries(of: index) == Array(sorted.dropFirst(lower.count)))
        for cursor in lower.reversed() { index.insert(cursor.token, slot(cursor.sequence)) }
        #expect(entries(of: index) == sorted)
        #expect(cursors.allSatisfy { index.slot(of: $0.token, sequence: $0.sequence) != nil })
    }

    @Test(arguments: [2, 64] as [UInt64])
    func `a snapshot has the entries of its beginning, whatever changes between its reads`(bits: UInt64) {
        var generator = SeededGenerator(seed: bits)
        var index = TokenIndex()
        var present = (0..<1000).map { ScanCursor(token: generator.next() >> (64 - bits), sequence: $0) }
        for cursor in present { index.insert(cursor.token, slot(cursor.sequence)) }
        let expected = entries(of: index)
        var (read, gone, sequence) = ([TokenIndex.Entry](), [ScanCursor](), 1000 as UInt64)
        index.beginSnapshot()
        repeat {
            for _ in 0..<20 {
                let place = Int(generator.below(UInt64(present.count)))
                let some = present[place]
                let moved = slot(some.sequence).moved(to: 9, offset: 8, oldest: 9)
                switch generator.below(4) {
                case 0:
                    sequence += 1
                    present.append(ScanCursor(token: generator.next() >> (64 - bits), sequence: sequence))
                    index.insert(present[present.count - 1].token, slot(sequence))
                case 1:
                    index.remove(some.token, sequence: some.sequence)
                    gone.append(present.remove(at: place))
                case 2:
                    guard let back = gone.popLast() else { break }
                    index.insert(back.token, slot(back.sequence).shrunk(to: 8))
                    present.append(back)
                default:
                    guard let position = index.position(of: some.token, sequence: some.sequence) else { break }
                    index.replace(at: position, with: moved)
                }
            }
        } while index.readSnapshot(7, { read.append($0) }) == 7
        #expect(read.map(\.cursor) == expected)
        #expect(read.map(\.slot) == expected.map { slot($0.sequence) })
        #expect(entries(of: index) == present.sorted { ($0.token, $0.sequence) < ($1.token, $1.sequence) })
    }

    @Test("a slot keeps its values, up to the limits of its fields")
    func slots() {
        let largest = Slot(
            hash: .max, sequence: Slot.sequenceLimit - 1, segment: .max, offset: 1 << 30, byteCount: 257 << 20,
            oldest: .max - 5, state: .deleted)
        #expect(largest.hash == .max && largest.sequence == Slot.sequenceLimit - 1 && largest.segment == .max)
        #expect(largest.offset == 1 << 30 && largest.byteCount == 257 << 20 && largest.oldest == .max - 5)
        #expect(!largest.isDrop && largest.isDeleted && !largest.ends)
        let moved = largest.moved(to: 7, offset: 8, oldest: 7)
        #expect(moved.isDeleted && !moved.ends && moved.byteCount == largest.byteCount)
        let far = Slot(hash: 0, sequence: 1, segment: 100_000, offset: 64, byteCount: 56, oldest: 2, state: .ending(9))
        #expect(far.oldest == 0, "too far for the field: any segment")
        #expect(far.ends && !far.isDeleted && far.moved(to: 7, offset: 8, oldest: 7).ends)
        let drop = Slot(dropWritten: 90_000, oldest: 2, sequence: 1, segment: 100_000, offset: 64, byteCount: 56)
        #expect(drop.isDrop && drop.oldest == 2 && drop.written == 90_000 && drop.byteCount == 56)
    }
}

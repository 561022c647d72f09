import StateMachines
import Testing

@testable import RowGroups

@Suite struct ComparisonTests {
    private struct Change: Equatable {
        let key: ByteBuffer
        let value: ByteBuffer?
    }

    /// Compares to the end of a range, and stops after every fifth change if it `pauses`.
    private func changes(of rows: GroupRows, in range: KeyRange = .all, since pin: UInt64, pauses: Bool = false)
        throws(GroupFailure) -> [Change]
    {
        var found: [Change] = []
        var next: ByteBuffer? = range.start
        while let start = next {
            next = try rows.changes(in: range.from(start), since: pin) { key, value in
                found.append(Change(key: key, value: value))
                return !pauses || !found.count.isMultiple(of: 5)
            }
            if let next, !start.precedes(next) || !range.contains(next) { throw GroupFailure(.invalid, "no progress") }
        }
        return found
    }

    @Test(arguments: UInt64(0)..<8)
    func `a comparison gives exactly the rows in which two dictionaries differ`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        func draw(_ limit: Int) -> Int { Int(generator.below(UInt64(limit))) }
        var limits = GroupLimits.small
        limits.comparisonSteps = 2 << seed
        var group = IdealGroup(storingWithin: seed == 7 ? nil : limits)
        var model: [Int: ByteBuffer] = [:]
        var pinned: [UInt64: [Int: ByteBuffer]] = [:]
        for round in 0..<60 {
            _ = try group.run(seed: 0) { rows throws(GroupFailure) in
                for _ in 0..<(round == 1 ? 600 : 1 << draw(6)) {
                    let number = draw(500)
                    // There are few values, so rows often return to an earlier one.
                    model[number] = draw(4) == 0 ? nil : ByteBuffer(repeating: 0, count: 20 * draw(3))
                    if let value = model[number] {
                        try rows.set(key(number), to: value)
                    } else {
                        try rows.remove(key(number))
                    }
                }
                let first = draw(500)
                let part = first..<first + draw(200)
                if draw(10) == 0 {
                    try rows.remove(keys(part))
                    for number in part { model[number] = nil }
                }
                let pin = UInt64(draw(3))
                if pinned[pin] == nil || draw(3) == 0 {
                    if pinned.updateValue(model, forKey: pin) != nil { try rows.release(pin) }
                    try rows.pin(as: pin, for: .reader)
                }
                let other = UInt64(draw(6))
                if pinned[other] != nil { try rows.select(other) }
                let new = pinned[other] ?? model
                let numbers = draw(2) == 0 ? part : 0..<500
                let found = try changes(of: rows, in: keys(numbers), since: pin, pauses: draw(2) == 0)
                let differing = numbers.filter { new[$0] != pinned[pin]?[$0] }
                #expect(found == differing.map { Change(key: key($0), value: new[$0]) }, "round \(round)")
                return ProgramEnd(ByteBuffer())
            }
        }
    }

    @Test func `ten times the rows take less than twice the reads`() throws {
        func reads(among count: Int) throws -> Int {
            let group = Batches()
            group.run("fill \(count)")
            group.run("snap 1")
            for change in 0..<20 { group.run("set \(change * count / 20 + 7) changed") }
            var reads = 0
            let found = try changes(of: open(group) { reads += 1 }, since: 1)
            #expect(found.count == 20)
            return reads
        }
        #expect(try reads(among: 5000) < 2 * reads(among: 500))
    }

    @Test func `a comparison stops after its share of work, even if it has found nothing`() throws {
        let group = Batches()
        group.limits.comparisonSteps = 20
        for program in ["fill 1000", "snap 1", "clear, fill 1000"] { group.run(program) }
        var reads = 0
        let rows = open(group) { reads += 1 }
        #expect(try rows.changes(in: .all, since: 1) { _, _ in true } != nil)
        #expect(reads < 30)
        #expect(try changes(of: rows, since: 1) == [])
        let failure = #expect(throws: GroupFailure.self) { try changes(of: rows, since: 2) }
        #expect(failure?.kind == .expired)
    }

    @Test func `a read of changes goes on where its comparison has stopped`() throws {
        let group = Batches()
        group.limits.comparisonSteps = 20
        for program in ["fill 1000", "snap 1", "clear, fill 1000", "set 999 changed"] { group.run(program) }
        let rows = open(group) {}
        var counts: [Int] = []
        var next: ByteBuffer? = ByteBuffer()
        while let start = next {
            let read = try RangeRead([.all], within: KeyRange.all.from(start), of: rows, since: 1, byteLimit: 1 << 20)
            counts.append(read.rows.count)
            next = read.next
        }
        #expect(counts.first == 0 && counts.reduce(0, +) == 1)
    }

    private func open(_ group: Batches, noteRead: @escaping () -> Void) -> GroupRows {
        let reader = PageReader(cache: group.cache) {
            noteRead()
            return group.pages[$0]
        }
        return GroupRows(group.head.trees, version: group.head.version, reader: reader, limits: group.limits)
    }
}

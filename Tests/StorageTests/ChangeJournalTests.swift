import StateMachines
import Testing

@testable import Storage

extension ChangeJournal {
    var entries: [Entry] {
        var all: [Entry] = []
        _ = allSatisfy { entry in
            all.append(entry)
            return true
        }
        return all
    }
}

@Suite("The journal of changes")
struct ChangeJournalTests {
    private func batch(of keys: [Key]) -> WriteBatch {
        var batch = WriteBatch()
        for key in keys { batch.put(.objects, token: 1, key: ByteBuffer(bytes: key), value: ByteBuffer(), hash: 7) }
        return batch
    }

    @Test func `it has the objects of a batch in their order, and no drops or hints`() {
        var (journal, batch) = (ChangeJournal(after: 9), batch(of: [[2]]))
        batch.drop(.objects, token: 1, key: ByteBuffer(bytes: [3]))
        batch.put(.objects, token: 1, key: ByteBuffer(bytes: [1]), value: ByteBuffer(), hash: 8, state: .deleted)
        batch.put(.hints, token: 1, key: ByteBuffer(bytes: [4]), value: ByteBuffer(), hash: 9)
        journal.add(batch, first: 10, byteLimit: 1000)
        #expect(
            journal.entries == [
                .init(key: ByteBuffer(bytes: [2]), hash: 7, sequence: 10),
                .init(key: ByteBuffer(bytes: [1]), hash: 8, sequence: 12),
            ])
        #expect(journal.start == 9 && journal.end == 12)
        #expect(!journal.allSatisfy { $0.sequence < 12 })
        #expect(journal.part(after: 10)?.entries.map(\.sequence) == [12])
        #expect(journal.part(after: 12)?.entries == [] && journal.part(after: 8) == nil)
    }

    @Test(arguments: 1...2 as ClosedRange<UInt64>)
    func `it stays within its limit, and has all writes after a number or says that it has not`(seed: UInt64) {
        var (generator, journal) = (SeededGenerator(seed: seed), ChangeJournal(after: 0))
        var written: [ChangeJournal.Entry] = []
        let limit = 16 << 10
        for _ in 0..<150 {
            let (keys, first) = ((0...generator.below(5)).map { _ in generator.awkwardKey() }, journal.end + 1)
            journal.add(batch(of: keys), first: first, byteLimit: limit)
            written += zip(keys, first...).map { .init(key: ByteBuffer(bytes: $0), hash: 7, sequence: $1) }
            #expect(journal.entries.reduce(0) { $0 + $1.key.readableBytes + 16 } <= limit, "seed \(seed)")
            #expect(journal.start < first, "seed \(seed)")
            let after = journal.end - generator.below(min(journal.end, 100) + 1)
            let expected = after < journal.start ? nil : Array(written.dropFirst(Int(after)))
            #expect(journal.part(after: after)?.entries == expected, "seed \(seed)")
        }
        #expect(journal.start > 0)
    }

    @Test func `a part that is cut says so, and the next one continues at its end`() throws {
        var journal = ChangeJournal(after: 0)
        for first in [1, 3] as [UInt64] { journal.add(batch(of: [[1], [2]]), first: first, byteLimit: 1000) }
        let cut = try #require(journal.part(after: 1, byteLimit: 1))
        #expect(cut.isCut && cut.end == 2 && cut.entries.map(\.sequence) == [2])
        let rest = try #require(journal.part(after: cut.end, byteLimit: 1))
        #expect(!rest.isCut && rest.end == 4 && rest.entries.map(\.sequence) == [3, 4])
    }

    @Test func `a batch above the limit is forgotten with everything before it`() {
        var journal = ChangeJournal(after: 0)
        journal.add(batch(of: [[1]]), first: 1, byteLimit: 1000)
        let earlier = journal.part(after: 0)
        journal.add(batch(of: numberedKeys(0..<100)), first: 2, byteLimit: 1000)
        #expect(journal.part(after: 100) == nil && journal.part(after: 101)?.entries == [])
        #expect(earlier?.entries.map(\.sequence) == [1])
    }
}

import ReplicaSync
import StateMachines
import Testing

@Suite struct DifferenceDecoderTests {
    private func cells(_ items: some Sequence<UInt64>, _ range: Range<Int>, seed: UInt64) -> [Cell<UInt64>] {
        var encoder = CellEncoder<UInt64>(cells: range, seed: seed)
        items.forEach { encoder.insert($0) }
        return encoder.cells
    }

    @Test(arguments: 0..<40 as Range<UInt64>)
    func `the decoded difference is that of the sets`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        // Small numbers, so that zero is an item, and so is the exclusive or of any two.
        let all = 0..<UInt64(generator.logUniform(1...1000))
        let local = Set(all.filter { _ in !generator.chance(1, in: 1 + seed % 7) })
        let remote = Set(all.filter { _ in !generator.chance(1, in: 1 + seed % 5) })
        var decoder = DifferenceDecoder<UInt64>(seed: seed)
        var outcome = DifferenceDecoder<UInt64>.Outcome.incomplete
        while outcome == .incomplete {
            let range = decoder.nextBatch
            try #require(range.upperBound <= 2 * local.symmetricDifference(remote).count + 40)
            outcome = decoder.append(local: cells(local, range, seed: seed), remote: cells(remote, range, seed: seed))
        }
        #expect(outcome == .complete)
        #expect(decoder.onlyLocal.sorted() == local.subtracting(remote).sorted())
        #expect(decoder.onlyRemote.sorted() == remote.subtracting(local).sorted())
    }

    @Test(arguments: [0, 1] as [UInt64])
    func `one cell is enough for at most one item`(first: UInt64) {
        var decoder = DifferenceDecoder<UInt64>(seed: 1)
        #expect(decoder.append(local: [], remote: []) == .incomplete)
        #expect(
            decoder.append(local: cells(0..<999, 0..<1, seed: 1), remote: cells(first..<999, 0..<1, seed: 1))
                == .complete)
        #expect(decoder.onlyLocal == Array(0..<first))
    }

    @Test func `the cells of an item are the same in every build`() {
        let all = cells([42], 0..<1000, seed: 7)
        #expect(
            all.indices.filter { all[$0] != Cell() } == [
                0, 2, 3, 8, 9, 12, 17, 20, 23, 28, 29, 30, 37, 38, 41, 86, 222, 231, 465,
            ])
        #expect(all[0] == Cell(sum: 42, checksum: 4_259_672_801, count: 1))
    }

    @Test func `an item that lacks one of its cells is not found forever`() throws {
        var forged = cells([42], 0..<1000, seed: 7)
        forged[try #require(forged.lastIndex { $0 != Cell() })] = Cell()
        var decoder = DifferenceDecoder<UInt64>(seed: 7)
        #expect(decoder.append(local: cells([], 0..<1000, seed: 7), remote: forged) == .inconsistent)
        #expect(decoder.onlyLocal.count + decoder.onlyRemote.count <= 1000)
    }

    @Test(arguments: 0..<30)
    func `a damaged or missing cell never gives a complete result`(index: Int) {
        let (local, remote) = (cells(0..<50, 0..<30, seed: 1), cells(3..<53, 0..<30, seed: 1))
        var damaged = remote
        damaged[index].sum ^= 1 << 40
        for (cells, isIntact) in [(remote, true), (damaged, false), (Array(remote.prefix(index)), false)] {
            var decoder = DifferenceDecoder<UInt64>(seed: 1)
            #expect((decoder.append(local: local, remote: cells) == .complete) == isIntact)
        }
    }
}

import ReplicaSync
import Ring
import StateMachines
import Testing

/// Transfers that are interrupted, or whose parts end at an inconvenient place.
@Suite struct InterruptedTransferTests {
    private let first = PartitionID(index: 0)
    private let epoch = RingEpoch(measure: 1, digest: 0)

    @Test("A copy that was read before the partition was lost is read again when it comes back")
    func regained() {
        let bench = PullBench()
        #expect(bench.tell(.viewChanged(view(owners: [1], holders: [2, 3]))) == [pull(2)])
        #expect(bench.finish(2) == [pull(3)])
        #expect(bench.tell(.viewChanged(view(owners: [2], holders: [2, 3]))).isEmpty)
        #expect(bench.tell(.viewChanged(view(owners: [1], holders: [2, 3]))) == [pull(2)])
    }

    @Test("A partition is not complete if the next batch begins with its last token")
    func lastToken() {
        let last = TokenSpace(partitionCount: 4).tokens(of: PartitionID(index: 0)).upperBound
        let bench = PullBench()
        #expect(bench.tell(.viewChanged(view(owners: [1], holders: [2]))) == [pull(2)])
        #expect(bench.answer(2, batch([5], next: last)) == [merge(5), pull(2, at: last)])
        #expect(bench.store().isEmpty)
        _ = bench.answer(2, batch([last], next: nil))
        #expect(bench.store() == [.claim(partitions(0))])
    }

    @Test("A hint that is added while a pass over the hints is interrupted leads to another pass")
    func hintBetweenParts() {
        func scan(from token: UInt64, _ number: UInt64) -> [TransferEffect] {
            [.store(.scanHints(node(2), from: token, limit: 1024), ticket(number))]
        }
        let hints = [HintEntry(key: ByteBuffer(integer: UInt64(1)), token: 1, sequence: 7)]
        let bench = Bench(machine: HintDelivery(seed: 1))
        _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2])))
        #expect(bench.tell(.hintAdded(node(2))) == scan(from: 0, 1))
        _ = bench.tell(.stored(ticket(1), .hints(hints, next: 50)))
        _ = bench.tell(.stored(ticket(2), .loaded([.gone], byteCount: 0)))
        #expect(bench.tell(.stored(ticket(3), .done)) == scan(from: 50, 4))
        #expect(bench.tell(.stored(ticket(4), .failed)).isEmpty)
        // Its token may be below 50.
        #expect(bench.tell(.hintAdded(node(2))).isEmpty)
        #expect(bench.wait() == scan(from: 50, 5))
        #expect(bench.tell(.stored(ticket(5), .hints([], next: nil))) == scan(from: 0, 6))
    }

    @Test("The mark of a dirty partition is deleted once its node neither owns nor holds the partition")
    func formerOwner() {
        let dirty = DirtyPartition(recipient: node(2), partition: first, generation: 1)
        let bench = Bench(machine: HintDelivery(seed: 1))
        _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2], unreachable: [2])))
        #expect(bench.tell(.partitionDirtied(dirty)).isEmpty)
        #expect(bench.tell(.viewChanged(view(owners: [1, 3], holders: [1, 2], unreachable: [2]))).isEmpty)
        #expect(
            bench.tell(.viewChanged(view(owners: [1, 3], holders: [1, 3], unreachable: [2])))
                == [.store(.clearDirty(dirty), ticket(1))])
        #expect(bench.machine.pending.isEmpty)
    }

    @Test(
        "A former owner goes on holding a partition if an entry has changed or its read has failed, but not for damage")
    func changedEntry() {
        let entries = [OfferRequest.Entry(token: 1, hash: 10), OfferRequest.Entry(token: 2, hash: 20)]
        for (second, effect) in [
            (LoadedEntry.unreadable, TransferEffect.relinquish(partitions(0))),
            (.gone, .store(.scan(partitions(0), from: 0, limit: 1024), ticket(5))),
            (.failedRead, .store(.scan(partitions(0), from: 0, limit: 1024), ticket(5))),
        ] {
            let bench = Bench(machine: OutboundTransfer(partitionCount: 4, seed: 1))
            _ = bench.tell(.viewAdopted(epoch))
            #expect(
                bench.tell(.viewChanged(view(owners: [2, 3], holders: [1, 2, 3])))
                    == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(1))])
            _ = bench.tell(.stored(ticket(1), .scanned(entries, next: nil)))
            _ = bench.tell(.answered(ticket(2), .wanted([0, 1]), byteCount: 1))
            _ = bench.tell(.answered(ticket(3), .wanted([]), byteCount: 1))
            #expect(bench.tell(.stored(ticket(4), .loaded([.unreadable, second], byteCount: 0))).isEmpty)
            #expect(bench.wait() == [effect])
        }
    }
}

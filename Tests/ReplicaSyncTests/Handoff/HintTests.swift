import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct HintTests {
    private let epoch = RingEpoch(measure: 1, digest: 0)
    private let hints = [
        HintEntry(key: ByteBuffer(integer: UInt64(1)), token: 1, sequence: 7),
        HintEntry(key: ByteBuffer(integer: UInt64(2)), token: 2, sequence: 8),
    ]

    private func bench() -> Bench<HintDelivery> { Bench(machine: HintDelivery(seed: 1)) }

    private func scan(_ number: UInt64) -> TransferEffect {
        .store(.scanHints(node(2), from: 0, limit: 1024), ticket(number))
    }

    @Test("A hint is deleted, with the sequence that was read, when its owner has the write on disk")
    func deliver() {
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2], unreachable: [2])))
        #expect(bench.tell(.hintAdded(node(2))).isEmpty)
        #expect(bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2]))) == [scan(1)])
        #expect(
            bench.tell(.stored(ticket(1), .hints(hints, next: nil)))
                == [.store(.loadHinted(hints, byteLimit: HandoffLimits.batchBytes), ticket(2))])
        #expect(
            bench.tell(.stored(ticket(2), .loaded([.found(entry(1)), .gone], byteCount: 9)))
                == [.send(.deliver(entries: [entry(1)], epoch: epoch), to: node(2), ticket(3))])
        #expect(
            bench.tell(.answered(ticket(3), .delivered, byteCount: 1)) == [
                .store(.dropHints(node(2), hints), ticket(4))
            ])
        #expect(bench.tell(.stored(ticket(4), .done)).isEmpty)
        #expect(bench.machine.pending.isEmpty)
    }

    @Test("A pause stops the comparison of a dirty partition, but not the hints for single keys")
    func paused() {
        let (keys, partition) = (bench(), bench())
        for bench in [keys, partition] {
            _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2])))
            _ = bench.tell(.paused(true))
        }
        #expect(keys.tell(.hintAdded(node(2))) == [scan(1)])
        #expect(!keys.machine.isPushing(ticket(1)))
        let mark = DirtyPartition(recipient: node(2), partition: PartitionID(index: 0), generation: 1)
        #expect(partition.tell(.partitionDirtied(mark)).isEmpty)
        #expect(partition.machine.nextDeadline == nil)
        #expect(partition.tell(.paused(false)) == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(1))])
        #expect(partition.machine.isPushing(ticket(1)))
    }

    @Test("Only a confirmed delivery deletes a hint")
    func otherAnswers() {
        for answer in [HandoffResponse.busy, .failed, .wanted([]), .differentView(.zero)] {
            let bench = bench()
            _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2])))
            _ = bench.tell(.hintAdded(node(2)))
            _ = bench.tell(.stored(ticket(1), .hints(hints, next: nil)))
            _ = bench.tell(.stored(ticket(2), .loaded(hints.map { .found(entry($0.token)) }, byteCount: 9)))
            let effects = bench.tell(.answered(ticket(3), answer, byteCount: 1))
            #expect(effects == (answer == .differentView(.zero) ? [.exchangeNeeded(with: node(2))] : []))
            #expect(bench.wait() == [scan(4)])
            #expect(bench.now > .zero)
        }
    }

    @Test("A hint is deleted if its owner has left the ring, or neither owns nor holds the key")
    func orphans() {
        for changed in [
            view(owners: [1, 3], holders: [1, 3]), view(owners: [1, 3], holders: [1], members: 3...6),
        ] {
            let bench = bench()
            _ = bench.tell(.viewChanged(changed))
            #expect(bench.tell(.hintAdded(node(2))) == [scan(1)])
            #expect(
                bench.tell(.stored(ticket(1), .hints(hints, next: nil))) == [
                    .store(.dropHints(node(2), hints), ticket(2))
                ])
        }
        // A node that still holds the key may own it again without an inbound transfer, so the hint stays.
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [1, 3], holders: [1, 2])))
        _ = bench.tell(.hintAdded(node(2)))
        #expect(bench.tell(.stored(ticket(1), .hints(hints, next: nil))).isEmpty)
        #expect(bench.machine.pending == [node(2)])
        // The next pass begins after a delay.
        #expect(bench.wait() == [scan(2)])
        #expect(bench.now > .zero)
    }

    @Test("A pass that was interrupted continues with the same listing")
    func interruption() {
        let bench = bench()
        let second = StorageTask.scanHints(node(2), from: 3, limit: 1024)
        _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2])))
        _ = bench.tell(.hintAdded(node(2)))
        _ = bench.tell(.stored(ticket(1), .hints(hints, next: 3)))
        _ = bench.tell(.stored(ticket(2), .loaded([.gone, .gone], byteCount: 0)))
        #expect(bench.tell(.stored(ticket(3), .done)) == [.store(second, ticket(4))])
        #expect(bench.tell(.stored(ticket(4), .failed)).isEmpty)
        #expect(bench.wait() == [.store(second, ticket(5))])
        #expect(bench.tell(.stored(ticket(5), .hints([], next: nil))).isEmpty)
        #expect(bench.machine.pending.isEmpty)
    }

    @Test("A batch that fails twice is left to the next pass, and does not hold up the hints behind it")
    func failingBatch() {
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2])))
        _ = bench.tell(.hintAdded(node(2)))
        for (first, next) in [(1, 0), (4, 2)] as [(UInt64, UInt64)] {
            _ = bench.tell(.stored(ticket(first), .hints(hints, next: nil)))
            _ = bench.tell(.stored(ticket(first + 1), .loaded([.found(entry(1))], byteCount: 9)))
            #expect(bench.tell(.answered(ticket(first + 2), .failed, byteCount: 1)).isEmpty)
            #expect(bench.wait() == [.store(.scanHints(node(2), from: next, limit: 1024), ticket(first + 3))])
        }
        #expect(bench.tell(.stored(ticket(7), .hints([], next: nil))).isEmpty)
        #expect(bench.wait() == [scan(8)])
    }

    @Test("A hint that is added during a pass leads to another pass")
    func newHint() {
        let bench = bench()
        _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2])))
        _ = bench.tell(.hintAdded(node(2)))
        #expect(bench.tell(.hintAdded(node(2))).isEmpty)
        #expect(bench.tell(.stored(ticket(1), .hints([], next: nil))) == [scan(2)])
        #expect(bench.tell(.stored(ticket(2), .hints([], next: nil))).isEmpty)
        #expect(bench.machine.pending.isEmpty)
    }

    @Test("A dirty partition is sent as a whole, and sent again if it was marked in the meantime")
    func marks() {
        let bench = bench()
        let dirty = DirtyPartition(recipient: node(2), partition: PartitionID(index: 0), generation: 3)
        let dirtyAgain = DirtyPartition(recipient: node(2), partition: PartitionID(index: 0), generation: 4)
        _ = bench.tell(.viewChanged(view(owners: [1, 2], holders: [1, 2])))
        #expect(
            bench.tell(.partitionDirtied(dirty))
                == [.store(.scan(partitions(0), from: 0, limit: 1024), ticket(1))])
        let entries = [OfferRequest.Entry(token: 1, hash: 1)]
        _ = bench.tell(.stored(ticket(1), .scanned(entries, next: nil)))
        #expect(bench.tell(.partitionDirtied(dirtyAgain)).isEmpty)
        #expect(
            bench.tell(.answered(ticket(2), .wanted([]), byteCount: 1))
                == [
                    .store(.clearDirty(dirty), ticket(3)),
                    .store(.scan(partitions(0), from: 0, limit: 1024), ticket(4)),
                ])
        #expect(bench.tell(.stored(ticket(4), .scanned([], next: nil))) == [.store(.clearDirty(dirtyAgain), ticket(5))])
        #expect(bench.machine.pending.isEmpty)
    }
}

import ReplicaSync
import Ring
import StateMachines
import Testing

/// Random events, including late and unknown tickets, in all states that they lead to. The state machines must not
/// trap, must not leave a deadline in the past, and must emit the same effects for the same seed.
@Suite struct ScheduleTests {
    private func randomView(_ generator: inout SeededGenerator) -> TransferView {
        func some(_ generator: inout SeededGenerator) -> [UInt64] {
            (1...5).filter { _ in generator.chance(1, in: 2) }
        }
        return view(
            owners: some(&generator), holders: some(&generator), unreachable: Set(some(&generator)),
            members: 1...(generator.chance(1, in: 8) ? 3 : 5))
    }

    private func randomResponse(_ generator: inout SeededGenerator) -> HandoffResponse {
        switch generator.below(7) {
        case 0: .wanted((0..<Int(generator.below(3))).map { _ in Int(generator.below(4)) - 1 })
        case 1: .differentView(.zero)
        case 2: .busy
        case 3: .failed
        case 4: .delivered
        default:
            batch(
                generator.chance(1, in: 2) ? [3] : [], next: generator.chance(1, in: 2) ? nil : generator.next() >> 1,
                refused: generator.chance(1, in: 4) ? partitions(0, 1) : partitions())
        }
    }

    private func randomAnswer(_ generator: inout SeededGenerator) -> StorageAnswer {
        let next = generator.chance(1, in: 2) ? nil : generator.next() >> 2
        switch generator.below(8) {
        case 0...1:
            return .scanned((0..<generator.below(3)).map { OfferRequest.Entry(token: $0, hash: $0) }, next: next)
        case 2...3:
            return .loaded(
                (0..<generator.below(3)).map { [.found(entry($0)), .gone, .unreadable][Int($0)] }, byteCount: 9)
        case 4...5:
            let hint = HintEntry(key: ByteBuffer(integer: UInt64(3)), token: generator.next(), sequence: 3)
            return .hints(generator.chance(1, in: 2) ? [hint] : [], next: next)
        case 6: return .done
        default: return .failed
        }
    }

    private func randomEvent(_ generator: inout SeededGenerator, _ ticket: TransferTicket) -> TransferEvent {
        let node = node(generator.below(7))
        let partition = PartitionID(index: UInt32(generator.below(6)))
        let mark = DirtyPartition(recipient: node, partition: partition, generation: generator.below(9))
        switch generator.below(20) {
        case 0...1: return .viewChanged(randomView(&generator))
        case 2: return .viewAdopted(RingEpoch(measure: 1, digest: 0))
        case 3: return .returned(node)
        case 4:
            return .inventory(
                StoreInventory(
                    partitions: partitions(0, 2), hintRecipients: [node], dirtyPartitions: [mark],
                    mayLackRecords: generator.chance(1, in: 2)))
        case 5: return .storedWithoutOwning(partition)
        case 6: return .hintAdded(node)
        case 7: return .partitionDirtied(mark)
        case 8: return .damaged(partitions(0))
        case 9: return .paused(generator.chance(1, in: 3))
        case 10: return .failed(ticket)
        case 11...14: return .answered(ticket, randomResponse(&generator), byteCount: 5)
        default: return .stored(ticket, randomAnswer(&generator))
        }
    }

    /// Runs a state machine with random events, and returns all its effects as text.
    private func run(_ subject: some TransferMachine, seed: UInt64) -> String {
        var generator = SeededGenerator(seed: seed)
        let bench = Bench(machine: subject)
        var trace = ""
        var recent: UInt64 = 1
        for _ in 0..<150 {
            let name = ticket(recent + 3 - min(generator.below(8), recent + 3))
            let effects = bench.tell(randomEvent(&generator, name))
            recent += UInt64(effects.count)
            trace += String(describing: effects)
            if generator.chance(1, in: 3) {
                let effects = bench.wait()
                recent += UInt64(effects.count)
                trace += String(describing: effects)
                #expect(
                    bench.machine.nextDeadline.map { $0 > bench.now } ?? true,
                    "seed \(seed): the deadline is in the past")
            }
        }
        return trace
    }

    @Test("Each transfer machine handles any event in any state")
    func anyEvent() {
        for seed in UInt64(1)...50 {
            func once() -> [String] {
                [
                    run(InboundTransfer(partitionCount: 4, seed: seed), seed: seed),
                    run(OutboundTransfer(partitionCount: 4, seed: seed), seed: seed),
                    run(HintDelivery(seed: seed), seed: seed),
                ]
            }
            #expect(once() == once(), "seed \(seed)")
        }
    }
}

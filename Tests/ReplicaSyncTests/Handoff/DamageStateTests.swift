import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct DamageStateTests {
    /// Has node 1 restore its first partition from holders of which some have damaged copies, and returns how far it
    /// gets.
    private func restore(under view: TransferView, damaged: Set<UInt64>, reports: Int = 1) -> DamageState.Repair {
        let bench = Bench(machine: InboundTransfer(partitionCount: 4, seed: 1))
        var effects = bench.tell(.viewChanged(view))
        for step in 0..<20 * reports {
            if step.isMultiple(of: 20) { effects += bench.tell(.damaged(partitions(0))) }
            if effects.isEmpty { effects = bench.wait() }
            switch effects.popLast() {
            case .store(.scan, let ticket): effects += bench.tell(.stored(ticket, .scanned([], next: nil)))
            case .send(.pull, let holder, let ticket):
                let answer = batch([], next: nil, damaged: damaged.contains(holder.low) ? partitions(0) : partitions())
                effects += bench.tell(.answered(ticket, answer, byteCount: 0))
            default: break
            }
        }
        return bench.machine.repair
    }

    @Test func `a damaged copy is restored only from enough intact ones to include every acknowledged write`() {
        let all = view(owners: [1, 2, 3], holders: [1, 2, 3])
        #expect(restore(under: all, damaged: []) == .idle)
        #expect(restore(under: all, damaged: [3]) == .exhausted)
        #expect(
            restore(under: view(owners: [1, 2, 3], holders: [1, 2, 3], unreachable: [3]), damaged: []) == .running)
        // Node 3 takes the place of a member whose disk is gone.
        #expect(restore(under: view(owners: [1, 2, 3], holders: [1, 2]), damaged: []) == .exhausted)
        #expect(restore(under: view(owners: [1, 2], holders: [1, 2]), damaged: []) == .idle)
        #expect(restore(under: view(owners: [1], holders: [1]), damaged: []) == .exhausted)
    }

    @Test func `a copy that is known to be damaged is read again after further damage here`() {
        #expect(restore(under: view(owners: [1, 2, 3], holders: [1, 2, 3]), damaged: [3], reports: 2) == .exhausted)
    }

    @Test func `a former owner restores damaged records, which it could not hand over`() {
        #expect(restore(under: view(owners: [2, 3, 4], holders: [1, 2, 3, 4]), damaged: []) == .idle)
    }

    @Test(
        arguments: [
            ("", .idle, nil), ("", .running, nil), ("uld", .running, .unread), ("ud", .idle, .unread),
            ("ld", .running, .restoring), ("ld", .idle, .restoring), ("lds", .exhausted, .lost),
            ("s", .idle, .stranded),
            ("ds", .running, .stranded), ("d", .running, .restoring), ("d", .idle, .damaged),
            ("d", .exhausted, .damaged),
        ] as [(String, DamageState.Repair, DamageState?)])
    func `the state is the one that needs an operator most`(
        facts: String, repair: DamageState.Repair, state: DamageState?
    ) {
        let found = DamageState(
            hasUnreadLog: facts.contains("u"), mayLackRecords: facts.contains("l"),
            hasDamagedRecords: facts.contains("d"), failsToHandOver: facts.contains("s"), repair: repair)
        #expect(found == state)
    }
}

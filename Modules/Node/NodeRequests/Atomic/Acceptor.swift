import Causality
import Consensus
import Hashing
import Ring
import StateMachines
import Storage

/// A replica's part in atomic operations: it merges what a proposer sends, and answers once that is on disk.
///
/// It decides nothing by ballots. The proposer sees from the answer whether it counts.
struct Acceptor {
    private struct Work {
        let caller: Caller
        let hash: UInt64
        let partition: PartitionID
        let standing: Standing
        var answer = ExchangeAnswer.abstains
    }

    private var work: SlotTable<Work>

    init(capacity: Int) {
        work = SlotTable(capacity: min(capacity, CallID.slotLimit))
    }

    var count: Int { work.count }

    /// Begins an exchange. Returns its token if it goes to the store.
    mutating func begin(
        _ exchange: Exchange, for caller: Caller, under view: ClusterView, into effects: inout [AtomicEffect]
    ) -> Token? {
        let token = view.ring.tokenSpace.token(of: exchange.key)
        let plan = ReplicaPlan(view: view, token: token, down: DownNodes())
        guard view.ownIndex != nil, plan.bootFingerprint == exchange.fingerprint else {
            effects.append(.answer(.differentView, to: caller))
            return nil
        }
        let entry = Work(caller: caller, hash: exchange.hash, partition: plan.partition, standing: view.standing)
        guard let slot = work.insert(entry) else {
            effects.append(.answer(.abstains, to: caller))
            return nil
        }
        let task = RegisterTask(
            call: CallID(.served, slot), token: token.value, key: exchange.key, step: .exchange(exchange.object),
            generation: exchange.generation, intent: exchange.leavesReserve ? .stays : nil)
        effects.append(.store(task))
        return token
    }

    mutating func performed(_ slot: SlotID, _ result: RegisterTask.Result, into effects: inout [AtomicEffect]) {
        switch result {
        case .success((_, let change)):
            work.change(slot) { work in
                guard work.standing.vouches(for: change, in: work.partition, into: &effects) else {
                    return work.answer = change.abstention
                }
                work.answer = change.hash == work.hash ? .same : .copy(change.copy)
            }
        case .failure(let refusal):
            guard let work = work.remove(slot) else { return }
            let answer: ExchangeAnswer =
                switch refusal {
                case .otherGeneration: .differentView
                case .storage(.full): .lacksRoom
                default: .abstains
                }
            effects.append(.answer(answer, to: work.caller))
        }
    }

    mutating func committed(_ slot: SlotID, _ failure: StorageFailure?, into effects: inout [AtomicEffect]) {
        guard let work = work.remove(slot) else { return }
        effects.append(.answer(failure == nil ? work.answer : .abstains, to: work.caller))
    }
}

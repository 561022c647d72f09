import Histories
import StateMachines

/// A transfer between two different accounts. Its number determines it, so a journal of numbers gives the balances.
struct AccountTransfer {
    let from: Int
    let to: Int
    let amount: Int

    init(_ number: Int) {
        let count: Int = RedisWorkload.accountCount
        var generator: SeededGenerator = SeededGenerator(seed: UInt64(truncatingIfNeeded: number))
        from = Int(generator.below(UInt64(count)))
        to = (from + 1 + Int(generator.below(UInt64(count - 1)))) % count
        amount = 1 + Int(generator.below(1000))
    }

    /// Returns the balances after these transfers. Accounts begin at 0, and may be overdrawn.
    static func balances(after numbers: [Int]) -> [Int] {
        var balances: [Int] = Array(repeating: 0, count: RedisWorkload.accountCount)
        for transfer in numbers.map(AccountTransfer.init) {
            balances[transfer.from] -= transfer.amount
            balances[transfer.to] += transfer.amount
        }
        return balances
    }
}

/// Checks that transfers are applied as a whole, and once.
enum TransferChecker {
    /// Judges one call, if it has read the accounts.
    static func checkSum(_ call: RedisCall) -> RedisFinding? {
        let sum: Int = call.values.reduce(0, &+)
        guard call.action == .readAccounts, sum != 0 else { return nil }
        return RedisFinding(.sumIsKept, "the balances \(call.values) have the sum \(sum) instead of 0")
    }

    /// Judges all calls of a database, including the final reads. The sum does not show a lost or repeated transfer.
    static func check(_ calls: [RedisCall]) -> RedisFinding? {
        let sent: SentNumbers = SentNumbers(
            calls.filter { [.transferByMulti, .transferByScript, .transferByTransaction].contains($0.action) })
        let journal: [Int] = calls.values(of: .readJournal)
        let mistakes: [(Int?, String)] = [
            (journal.first { !sent.possible.contains($0) }, "was applied, but was refused or never sent"),
            (journal.firstDuplicate, "was applied twice"),
            (Set(sent.acknowledged).subtracting(journal).min(), "was acknowledged, but is not in the journal"),
        ]
        for case (let number?, let what) in mistakes {
            return RedisFinding(.transfersApplyOnce, "transfer \(number) \(what)", number: number)
        }
        let expected: [Int] = AccountTransfer.balances(after: journal)
        let found: [Int] = calls.last { $0.action == .readAccounts }?.values ?? []
        guard found != expected else { return nil }
        return RedisFinding(.transfersApplyOnce, "the final balances are \(found), but the journal gives \(expected)")
    }
}

import RowGroups
import StateMachines
import Synchronization

/// The memory for what the shards return to the requests of one plane. The module's page has the rules.
final class OutputBudget {
    /// What one operation, or one batch of reads, takes from the budget until it ends.
    final class Account {
        /// Whether it is a transaction with intents. Writes that wait for those may have reserved all room.
        var holdsItems: Bool = false
        /// Its place by age, in its plane and in its node.
        fileprivate let number: Int
        fileprivate let rank: Int
        /// The size of the outputs that have arrived, even if they were discarded.
        fileprivate(set) var received: Int = 0
        /// The limits of the outputs that are on their way.
        fileprivate var reserved: Int = 0
        fileprivate var claims: [Claim] = []

        fileprivate init(number: Int, rank: Int) {
            self.number = number
            self.rank = rank
        }
    }

    /// The room for the output of one step.
    struct Reservation {
        let account: Account
        let byteCount: Int
    }

    /// A step that waits for room.
    struct Claim {
        let byteCount: Int
        /// From then on it fails, unless there is room.
        let deadline: Instant
        /// Returns why it should wait no longer, if there is a reason.
        let veto: () -> Setback?
        let next: Completion<Reservation>
    }

    /// Claims are served by a timer, because no event tells that a client has read its reply.
    private static let interval: Duration = .milliseconds(1)

    /// The size of the replies that have left the plane, and that their clients have not read.
    var unreadBytes: Int = 0
    private(set) var nextDeadline: Instant?
    /// Until when large items are likely, because a step has just had to wait.
    private(set) var waryUntil: Instant = .zero
    private let limits: TableLimits
    private let pool: OutputPool
    private let oldest: OutputPool.Oldest
    /// The numbers from the oldest open account to the latest one, and the ranks of those among them that are open.
    private var numbers: Range<Int> = 0..<0
    private var openRanks: [Int: Int] = [:]
    /// The accounts that have claims, from the oldest.
    private var line: [Account] = []
    private var shortage: OutputPool.Shortage?

    init(_ limits: TableLimits, in pool: OutputPool = OutputPool()) {
        self.limits = limits
        self.pool = pool
        oldest = pool.addPlane()
    }

    private var freeBytes: Int { limits.replyBytes / 2 - pool.usedBytes - unreadBytes }

    func open() -> Account {
        let account = Account(number: numbers.upperBound, rank: pool.nextRank())
        if numbers.isEmpty { oldest.rank.store(account.rank, ordering: .relaxed) }
        numbers = numbers.lowerBound..<account.number + 1
        openRanks[account.number] = account.rank
        return account
    }

    func close(_ account: Account) {
        pool.add(bytes: -account.received, reservations: 0)
        openRanks[account.number] = nil
        guard account.number == numbers.lowerBound else { return }
        numbers = numbers.drop { openRanks[$0] == nil }
        oldest.rank.store(openRanks[numbers.lowerBound] ?? .max, ordering: .relaxed)
    }

    /// Reserves as much of a range of sizes as can be spared, for one of `width` concurrent steps of an account.
    /// Returns `nil` if the step has to wait, which an account with only small outputs never does.
    func reserve(_ sizes: ClosedRange<Int>, among width: Int, for account: Account) -> Reservation? {
        guard account.received <= width * limits.smallOutputBytes || sizes.lowerBound <= room(for: account) else {
            return nil
        }
        guard line.isEmpty, !pool.hasShortage else { return reserve(sizes.lowerBound, for: account) }
        let share = min(limits.replyBytes / 8 / (pool.reservationCount + 1), limits.callBytes / width, freeBytes)
        return reserve(max(sizes.lowerBound, min(share, sizes.upperBound)), for: account)
    }

    /// Replaces a reservation by the size of the output that has arrived.
    func settle(_ reservation: Reservation, with outcome: GroupOutcome) {
        let account = reservation.account
        var received = 0
        if case .done(let output) = outcome, openRanks[account.number] != nil { received = output.readableBytes }
        account.reserved -= reservation.byteCount
        account.received += received
        pool.add(bytes: received - reservation.byteCount, reservations: -1)
    }

    func enqueue(_ claim: Claim, for account: Account, at now: Instant) {
        if account.claims.isEmpty {
            line.insert(account, at: (line.lastIndex { $0.number < account.number } ?? -1) + 1)
        }
        account.claims.append(claim)
        waryUntil = now.advanced(by: .seconds(1))
        nextDeadline = nextDeadline ?? now.advanced(by: Self.interval)
    }

    /// Serves the claims that have room, and ends those that have a veto.
    func expire(at now: Instant) {
        guard let deadline = nextDeadline, deadline <= now else { return }
        let verdicts = takeVerdicts(at: now)
        line.removeAll(where: \.claims.isEmpty)
        nextDeadline = line.isEmpty ? nil : now.advanced(by: Self.interval)
        for (claim, result) in verdicts { claim.next(result) }
    }

    /// Drops the claims, whose functions refer to their accounts.
    func abandon() {
        for account in line { account.claims = [] }
    }

    private func takeVerdicts(at now: Instant) -> [(Claim, Result<Reservation, Setback>)] {
        var verdicts: [(Claim, Result<Reservation, Setback>)] = []
        let earlier = shortage.take()
        let others = pool.shortages.filter { $0 != earlier }
        for account in line where shortage == nil || account.holdsItems {
            // It leaves room for the older claims of other planes. Waiting for their turns would cost an interval each.
            var spared = 0
            for other in others where other.rank < account.rank && !account.holdsItems { spared += other.byteCount }
            while let claim = account.claims.first {
                if let setback = claim.veto() {
                    verdicts.append((account.claims.removeFirst(), .failure(setback)))
                    continue
                }
                // Beyond this size, it goes step by step, so that a veto comes in time.
                let size = account.received + account.reserved + claim.byteCount
                guard size <= limits.callBytes || account.reserved == 0 else { break }
                guard claim.byteCount + spared <= room(for: account) || mayOverdraw(account) else {
                    if claim.deadline <= now {
                        verdicts.append((account.claims.removeFirst(), .failure(.noRoom)))
                        continue
                    }
                    shortage = shortage ?? OutputPool.Shortage(rank: account.rank, byteCount: claim.byteCount)
                    break
                }
                verdicts.append((account.claims.removeFirst(), .success(reserve(claim.byteCount, for: account))))
            }
        }
        pool.replace(earlier, by: shortage)
        return verdicts
    }

    private func room(for account: Account) -> Int { freeBytes + (account.holdsItems ? limits.callBytes : 0) }

    /// The oldest account waits only for clients, or accounts that each have a part of their outputs would deadlock.
    private func mayOverdraw(_ account: Account) -> Bool {
        account.number == numbers.lowerBound && pool.isOldest(account.rank)
            && unreadBytes <= limits.replyBytes - limits.callBytes
    }

    private func reserve(_ byteCount: Int, for account: Account) -> Reservation {
        account.reserved += byteCount
        pool.add(bytes: byteCount, reservations: 1)
        return Reservation(account: account, byteCount: byteCount)
    }
}

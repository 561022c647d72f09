import PlantedBugs
import StateMachines

/// What a program's changes are for. That decides whether it may add to the rows while the owners lack room.
package enum ProgramPurpose: Equatable, Sendable {
    /// It stores new data, and is refused.
    case data
    /// It adds a job, which may be the retry or the successor of another. It gets only what workers have freed.
    case enqueue
    /// It only takes a job, which a write-back may follow. A refusal leaves the job in its queue.
    case pop
    /// It stores a job that an earlier program has taken. A refusal loses the job.
    case writeBack
    /// It may come from a worker or from a producer. All programs of one kind together may add an allowance, what
    /// others have freed, and some bytes for each job.
    case bookkeeping(kind: String, bytesPerJob: Int)
    /// It works on what is stored, and takes or finishes this many jobs.
    case work(jobs: Int)
    /// It only removes members of sets. They may be jobs, or come and go for ever, as those of a rate limiter do.
    case release(members: Int)
    /// It leads to the removal of more than it adds.
    case removal

    /// The jobs for which bookkeeping may add bytes.
    fileprivate var jobs: Int {
        if case .work(let jobs) = self { jobs } else { self == .pop ? 1 : 0 }
    }
}

/// Decides which programs may add to a group out of the reserve. It counts jobs also while there is room, because the
/// disks can fill up between two steps of a worker.
///
/// Only the runner has it. If it is lost, each kind gets a new allowance, within the limits that the stores keep.
struct ReserveLedger: Sendable {
    /// Further kinds share one account.
    private static let kindLimit: Int = 128
    /// Most libraries never write back what they pop.
    private static let popLimit: Int = 4096
    /// The most that a lock adds.
    private static let lockBytes: Int = 1 << 10

    private var freedBytes: Int = 0
    private var jobCount: Int = 0
    /// About the size of the last eight jobs.
    private var recentJobBytes: Int = 0
    /// What workers may have yet to write back: the peak of that size, which fades over thousands of other jobs.
    private var heldJobBytes: Int = 0
    /// Never iterated.
    private var spentBytes: [String: Int] = [:]
    /// The account that has last paid for each small size. A lock frees as much as it has added. Never iterated.
    private var accountsByGrowth: [Int: String] = [:]
    /// What the rows have taken of the part for removals, and not given back.
    private var overdraft: Int = 0
    /// What all kinds together have added beyond what has been freed, and beyond some bytes for each job.
    private var unearnedBytes: Int = 0
    /// The pops that no write-back has followed yet.
    private var openPops: Int = 0
    /// By how much the rows have shrunk, up to the size of a few jobs.
    private var enqueueBytes: Int = 0

    var hasAccounts: Bool { !spentBytes.isEmpty }

    /// Forgets what was spent, because the owners have their whole reserve again.
    mutating func settle() {
        spentBytes = [:]
        accountsByGrowth = [:]
        overdraft = 0
        unearnedBytes = 0
        enqueueBytes = 0
    }

    /// Counts a program by which the rows grow or shrink, and returns whether it may take effect.
    ///
    /// - Parameter part: The first part of the reserve that has room; `nil` if the reserve is not needed.
    mutating func admit(_ growth: Int, for purpose: ProgramPurpose, from part: ReservePart?, allowance: Int) -> Bool {
        // A job grows when it is written back. If that has to stop, it stops while the job is still in its queue.
        if purpose == .pop, part == .removal, overdraft + growth > jobRoom(allowance) { return false }
        if let part, growth > 0 {
            guard grant(growth, for: purpose, from: part, allowance: allowance) else { return false }
            if part == .removal { overdraft += growth }
        }
        let freed = max(-growth, 0)
        overdraft = max(overdraft - freed, 0)
        jobCount += purpose.jobs
        unearnedBytes = max(unearnedBytes - freed - purpose.jobs * allowance / 8, 0)
        // If every kind always earned these bytes, a lock that is set and deleted would feed producers without end.
        if purpose.jobs > 0 || unearnedBytes < 16 * allowance {
            freedBytes += freed
        } else if let account = accountsByGrowth[freed] {
            spentBytes[account, default: 0] -= freed
        }
        let taken = if case .release(let members) = purpose { members } else { purpose.jobs }
        if taken > 0 {
            recentJobBytes += freed / taken - recentJobBytes / 8
            heldJobBytes = max(recentJobBytes, heldJobBytes - heldJobBytes / 2048)
        }
        if purpose == .pop { openPops = min(openPops + 1, Self.popLimit) }
        if purpose == .writeBack { openPops = max(openPops - 1, 0) }
        enqueueBytes = min(enqueueBytes - growth, heldJobBytes)
        return true
    }

    /// Returns how many bytes of the part for removals are lent for jobs that are written back.
    private func jobRoom(_ allowance: Int) -> Int { 4 * allowance + 2 * heldJobBytes }

    private mutating func grant(_ growth: Int, for purpose: ProgramPurpose, from part: ReservePart, allowance: Int)
        -> Bool
    {
        switch (purpose, part) {
        case (.data, _), (.enqueue, .removal), (.bookkeeping, .removal):
            return false
        case (.enqueue, .work):
            // A retry is a little larger than its job. A producer that keeps trying stays in debt.
            if growth <= 2 * enqueueBytes { return true }
            enqueueBytes = min(enqueueBytes, max(enqueueBytes - growth / 2, -allowance))
            return false
        case (.writeBack, .removal):
            // Without an open pop, an earlier runner may have given out the job.
            return openPops > 0 || overdraft < jobRoom(allowance)
        case (.bookkeeping(let kind, let bytesPerJob), .work):
            let earned = allowance + freedBytes + jobCount * bytesPerJob
            // Producers of many kinds leave each kind only enough for a lock or a heartbeat.
            let limit = unearnedBytes < 8 * allowance ? 4 * allowance : allowance / 8
            return charge(growth, to: kind, earned: earned, balanceLimit: limit + 2 * heldJobBytes)
        case (.removal, _):
            return true
        case (_, .work):
            return !PlantedBug.fullStoreRefusesWorkers.isPlanted
        case (_, .removal):
            // Workers that leave nothing behind go on, with a few jobs at a time.
            return overdraft < allowance / 8 && growth <= allowance
        }
    }

    private mutating func charge(_ growth: Int, to kind: String, earned: Int, balanceLimit: Int) -> Bool {
        let account = spentBytes[kind] != nil || spentBytes.count < Self.kindLimit ? kind : ""
        let balance = min(earned - spentBytes[account, default: 0], balanceLimit)
        let isCovered = growth <= balance
        if isCovered { unearnedBytes += growth }
        if isCovered, growth <= Self.lockBytes { accountsByGrowth[growth] = account }
        // A refusal costs half. So a producer that keeps trying stays in debt, and a worker gets out of it.
        spentBytes[account] = earned - max(balance - (isCovered ? growth : growth / 2), -balanceLimit)
        return isCovered || PlantedBug.producersUseReserve.isPlanted
    }
}

import PlantedBugs
import StateMachines

/// What a program's changes are for. That decides whether it may add to the rows while the owners lack room.
package enum ProgramPurpose: Equatable, Sendable {
    /// It stores new data, and is refused.
    case data
    /// It adds a job, which may be the retry or the successor of another. It gets only what workers have freed.
    case enqueue
    /// It stores a job that an earlier program has taken. A refusal loses the job.
    case writeBack
    /// It may come from a worker or from a producer. All programs of one kind together may add an allowance, what
    /// others have freed, and some bytes for each job.
    case bookkeeping(kind: String, bytesPerJob: Int)
    /// It works on what is stored, and takes or finishes this many jobs.
    case work(jobs: Int)
    /// It leads to the removal of more than it adds.
    case removal
}

/// Decides which programs may add to a group out of the reserve. It counts jobs also while there is room, because the
/// disks can fill up between two steps of a worker.
///
/// Only the runner has it. If it is lost, each kind gets a new allowance, within the limits that the stores keep.
struct ReserveLedger: Sendable {
    /// Further kinds share one account.
    private static let kindLimit: Int = 128

    private var freedBytes: Int = 0
    private var jobCount: Int = 0
    /// About the size of the last eight jobs.
    private var recentJobBytes: Int = 0
    /// What workers may have yet to write back: the peak of that size, which fades over thousands of other jobs.
    private var heldJobBytes: Int = 0
    /// Never iterated.
    private var spentBytes: [String: Int] = [:]
    /// What the rows have taken of the part for removals, and not given back.
    private var overdraft: Int = 0
    /// What all kinds together have added beyond what has been freed, and beyond some bytes for each job.
    private var unearnedBytes: Int = 0
    /// What has been freed and not written back.
    private var takenBytes: Int = 0
    /// By how much the rows have shrunk, up to the size of a few jobs.
    private var enqueueBytes: Int = 0

    var hasAccounts: Bool { !spentBytes.isEmpty }

    /// Forgets what was spent, because the owners have their whole reserve again.
    mutating func settle() {
        spentBytes = [:]
        overdraft = 0
        unearnedBytes = 0
        takenBytes = 0
        enqueueBytes = 0
    }

    /// Counts a program by which the rows grow or shrink, and returns whether it may take effect.
    ///
    /// - Parameter part: The first part of the reserve that has room; `nil` if the reserve is not needed.
    mutating func admit(_ growth: Int, for purpose: ProgramPurpose, from part: ReservePart?, allowance: Int) -> Bool {
        if let part, growth > 0 {
            guard grant(growth, for: purpose, from: part, allowance: allowance) else { return false }
            if part == .removal { overdraft += growth }
        }
        let freed = max(-growth, 0)
        freedBytes += freed
        overdraft = max(overdraft - freed, 0)
        unearnedBytes = max(unearnedBytes - freed, 0)
        if case .work(let jobs) = purpose, jobs > 0 {
            jobCount += jobs
            unearnedBytes = max(unearnedBytes - jobs * allowance / 8, 0)
            recentJobBytes += freed / jobs - recentJobBytes / 8
            heldJobBytes = max(recentJobBytes, heldJobBytes - heldJobBytes / 2048)
        }
        takenBytes += purpose == .writeBack ? -growth : freed
        enqueueBytes = min(enqueueBytes - growth, heldJobBytes)
        return true
    }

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
            // Its own size does not count, since another runner may have given out the job.
            return takenBytes + 4 * allowance + 2 * heldJobBytes > 0
        case (.bookkeeping(let kind, let bytesPerJob), .work):
            let earned = allowance + freedBytes + jobCount * bytesPerJob
            // Producers of many kinds leave each kind only enough for a lock or a heartbeat.
            let limit = unearnedBytes < 8 * allowance ? 4 * allowance : allowance / 8
            return charge(growth, to: kind, earned: earned, balanceLimit: limit + 2 * heldJobBytes)
        case (.work, .work), (.writeBack, .work):
            return !PlantedBug.fullStoreRefusesWorkers.isPlanted
        case (.work, .removal):
            // Workers that leave nothing behind go on, with a few jobs at a time.
            return overdraft < allowance / 8 && growth <= allowance
        case (.removal, _):
            return true
        }
    }

    private mutating func charge(_ growth: Int, to kind: String, earned: Int, balanceLimit: Int) -> Bool {
        let account = spentBytes[kind] != nil || spentBytes.count < Self.kindLimit ? kind : ""
        let balance = min(earned - spentBytes[account, default: 0], balanceLimit)
        let isCovered = growth <= balance
        if isCovered { unearnedBytes += growth }
        // A refusal costs half. So a producer that keeps trying stays in debt, and a worker gets out of it.
        spentBytes[account] = earned - max(balance - (isCovered ? growth : growth / 2), -balanceLimit)
        return isCovered || PlantedBug.producersUseReserve.isPlanted
    }
}

import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct ScrubTests {
    private let space = TokenSpace(partitionCount: 32)
    private let inventory = StoreInventory(partitions: .all(of: 32), hintRecipients: [], dirtyPartitions: [])

    @Test(arguments: [0, 9000])
    func `each pass reads every object once and takes nine tenths of the period, although a read fails`(keys: Int)
        throws
    {
        let owners = try Owners(1, keys: keys)
        var scrub = Scrub(period: .seconds(1000), space: space, seed: 3)
        var effects = Effects<TransferEffect>()
        var passes: [Int64] = []
        scrub.receive(.inventory(inventory), at: .zero, into: &effects)
        while let now = scrub.nextDeadline, passes.count < 2 {
            scrub.expire(at: now, into: &effects)
            while !effects.isEmpty {
                for effect in effects.takeAll() {
                    if case .store(let task, let ticket) = effect {
                        let answer = ticket.rawValue == 5 ? .failed : owners.perform(task, at: 0)
                        scrub.receive(.stored(ticket, answer), at: now, into: &effects)
                    } else {
                        #expect(effect == .observe(.scrubbed(records: keys)))
                        passes.append(now.nanoseconds / 1_000_000_000)
                    }
                }
            }
        }
        #expect(passes.map { ($0 + 50) / 100 } == [9, 18])
    }

    @Test func `the scrub yields to requests, and reports a wrong digest`() {
        var scrub = Scrub(period: .seconds(1), space: TokenSpace(partitionCount: 1), seed: 3)
        var effects = Effects<TransferEffect>()
        let (now, ticket) = (Instant(nanoseconds: 1_000_000), TransferTicket(rawValue: 1))
        scrub.receive(.inventory(inventory), at: .zero, into: &effects)
        scrub.receive(.paused(true), at: now, into: &effects)
        #expect(effects.takeAll() == [] && scrub.nextDeadline == nil)
        scrub.receive(.paused(false), at: now, into: &effects)
        let answer = StorageAnswer.scrubbed(through: .max, records: 2, byteCount: 9, isDigestWrong: true)
        scrub.receive(.stored(ticket, answer), at: now, into: &effects)
        #expect(
            effects.takeAll() == [
                .store(.scrub(from: 0), ticket), .observe(.wrongDigest(PartitionID(index: 0))),
                .observe(.scrubbed(records: 2)),
            ])
    }

    @Test func `after a long delay, the scrub catches up on only a tenth of the period`() throws {
        let owners = try Owners(1)
        var scrub = Scrub(period: .seconds(1000), space: space, seed: 3)
        var effects = Effects<TransferEffect>()
        let now = Instant.zero.advanced(by: .seconds(500))
        scrub.receive(.inventory(inventory), at: .zero, into: &effects)
        scrub.expire(at: now, into: &effects)
        while case .store(let task, let ticket) = effects.takeAll().last {
            scrub.receive(.stored(ticket, owners.perform(task, at: 0)), at: now, into: &effects)
        }
        // Four of the 32 partitions.
        #expect(RepairSummary(ReplicaRepair(seed: 1), scrub, at: now).scrubPercent == 12)
    }
}

import ClusterArchive
import Standby
import Testing

@testable import DataBackups
@testable import toystore

@Suite struct FollowReportTests {
    private var record: StandbyRecord {
        var record = StandbyRecord(archive: 1, place: "there")
        record.begin(StandbyRecord.Point(number: 42, time: 1_800_000_000_123))
        record.finish()
        return record
    }

    @Test func `a follower shows its lag, which a slow clock does not make negative`() {
        var status = StandbyFollower.Status()
        status.record = record
        #expect(FollowReport(status).lagSeconds == 0)
        status.time = 1_800_000_007_500
        #expect(FollowReport(status).line == "following: point 42, the state of 2027-01-15T08:00:00.123Z, lag 7 s\n")
    }

    @Test func `a follower that keeps stalling prints three lines a minute`() {
        var log = FollowLog(interval: .seconds(60))
        let start = ContinuousClock.now
        let printed: [Int] = (0..<120).filter { second in
            log.admits(second.isMultiple(of: 2) ? .following : .stalled, at: start + .seconds(second))
        }
        #expect(printed == [0, 1, 2, 60, 61, 62])
    }

    @Test func `a promotion names an instant only if the data is that of one point`() {
        var torn = record
        torn.begin(StandbyRecord.Point(number: 43, time: 1_800_000_010_000))
        #expect(PromotionReport(record, setback: nil, unconfirmed: []).instant == "2027-01-15T08:00:00.123Z")
        #expect(PromotionReport(torn, setback: nil, unconfirmed: []).instant == nil)
    }
}

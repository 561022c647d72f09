import StateMachines
import Testing

@testable import NodeControl
@testable import NodeRequests

@Suite struct SelfCheckTests {
    private struct Patient {
        var check = SelfCheck()
        var now = Instant.zero

        /// Runs rounds, each with these answers of the peers. Times are in milliseconds.
        mutating func run(_ rounds: Int, commit: Int64 = 0, stall: Int64 = 0, peers: [UInt32?]) -> Bool {
            check.disk = DiskMeter.Reading(stall: stall * 1_000_000, quickest: commit * 1_000_000)
            run(rounds, lost: [], peers.map { Vitals(diskMicroseconds: $0.map { $0 * 1000 }, unreached: []) })
            return check.isDiskSick
        }

        mutating func run(_ rounds: Int, lost: [NodeID], _ answers: [Vitals]) {
            _ = check.advance(lost: lost, at: now)
            for _ in 0..<rounds {
                for (peer, vitals) in answers.enumerated() { check.heard(vitals, from: node(peer), at: now) }
                now = now.advanced(by: SelfCheck.roundTime)
                _ = check.advance(lost: lost, at: now)
            }
        }
    }

    private static func node(_ number: Int) -> NodeID { NodeID(high: 0, low: UInt64(number)) }

    @Test func `a disk is sick only if it is slow, and most of the others are ten times as fast`() {
        func isSick(commit: Int64 = 0, stall: Int64 = 0, _ peers: [UInt32?]) -> Bool {
            var patient = Patient()
            return patient.run(2, commit: commit, stall: stall, peers: peers)
        }
        #expect(isSick(commit: 100, [10, 10]))
        #expect(isSick(commit: 100, [10, nil, nil]))
        #expect(isSick(stall: 1000, [nil, nil]))
        #expect(!isSick(commit: 99, [1, 1]))
        #expect(!isSick(commit: 100, [10, 11]))
        #expect(!isSick(commit: 400, [nil, nil]))
        #expect(!isSick(stall: 999, [1, 1]))
        #expect(!isSick(stall: 9000, [8000, 8000]))
        #expect(!isSick(stall: 9000, []))
    }

    @Test func `one bad round does not make a disk sick, and a relapse restarts its recovery`() {
        var patient = Patient()
        let states = [(1, 400), (1, 1), (2, 400), (19, 1), (1, 400), (19, 1), (1, 1)].map {
            patient.run($0, commit: Int64($1), peers: [1, 1])
        }
        #expect(states == [false, false, true, true, true, true, false])
        #expect(patient.check.nextDeadline == nil)
    }

    @Test func `a disk is not compared with old answers`() {
        var patient = Patient()
        _ = patient.run(1, stall: 500, peers: [1, 1])
        _ = patient.run(3, stall: 500, peers: [])
        let isSick = patient.run(2, stall: 9000, peers: [])
        #expect(!isSick)
    }

    @Test func `a link is broken only once most peers have kept reaching its far end`() {
        let (far, dead) = (Self.node(8), Self.node(9))
        let answers = [Vitals(diskMicroseconds: nil, unreached: [dead]), Vitals(diskMicroseconds: nil, unreached: [])]
        var patient = Patient()
        patient.run(3, lost: [far, dead], answers)
        #expect(patient.check.unreached == [])
        patient.run(1, lost: [far, dead], answers)
        #expect(patient.check.unreached == [far])
    }

    @Test(arguments: [(1, 2), (2, 1)])
    func `both ends of a broken link are passed over, and one stays ready`(reporter: Int, farEnd: Int) {
        let note = SickNote(of: Self.node(reporter), isDiskSlow: false, unreached: [Self.node(farEnd)])
        let list = SickList(notes: [note])
        let members = [1, 2, 3].map(Self.node)
        let passedOver = members.map(list.passesOver)
        let cutOff = members.map { list.memberCutOff(from: $0) }
        #expect(passedOver == [true, true, false])
        #expect(cutOff == [nil, members[0], nil])
    }

    @Test func `newer work does not hide a stall`() {
        var meter = DiskMeter()
        meter.beginWork(at: .zero)
        meter.beginWork(at: Instant(nanoseconds: 8))
        #expect(meter.reading(at: Instant(nanoseconds: 9)).stall == 9)
    }

    @Test func `the meter discounts large commits, and forgets old ones for itself before it does for others`() {
        func time(_ seconds: Int64) -> Instant { Instant(nanoseconds: seconds * 1_000_000_000) }
        var meter = DiskMeter()
        for bytes in [0, 3 << 20, 1 << 20] { meter.noteCommit(of: bytes, since: time(0), at: time(1)) }
        #expect(meter.reading(at: time(2)) == DiskMeter.Reading(quickest: 250_000_000, slowest: 1_000_000_000))
        #expect(meter.reading(at: time(7)) == DiskMeter.Reading(slowest: 1_000_000_000))
        meter.beginWork(at: time(8))
        meter.beginWork(at: time(9))
        meter.endWork(since: time(9))
        #expect(meter.reading(at: time(12)) == DiskMeter.Reading(stall: 4_000_000_000, slowest: 4_000_000_000))
        meter.endWork(since: time(8))
        #expect(meter.reading(at: time(12)) == DiskMeter.Reading())
    }
}

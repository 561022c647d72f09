import StateMachines
import Testing

@testable import NodeRequests

@Suite struct DutyCycleTests {
    private static func at(_ microseconds: Int) -> Instant { Instant.zero.advanced(by: .microseconds(microseconds)) }

    /// Returns the ends of the pauses after steps that end at these times, in microseconds, with requests at time 0.
    private static func pauses(floor: Int = DutyCycle.standardFloor, afterStepsAt ends: [Int]) -> [Int64?] {
        var cycle = DutyCycle(floor: floor)
        cycle.noteRequests(at: .zero)
        return ends.map { end in
            if let pauseEnd = cycle.pauseEnd { _ = cycle.endPause(at: min(pauseEnd, at(end))) }
            return cycle.endStep(at: at(end)) ? cycle.pauseEnd.map { $0.nanoseconds / 1000 } : nil
        }
    }

    @Test func `a pause is three times as long as the work since the last one`() {
        #expect(Self.pauses(afterStepsAt: [2000, 13_000]) == [8000, 28_000])
    }

    @Test func `a step that ends during a pause does not extend it`() {
        #expect(Self.pauses(afterStepsAt: [2000, 7999, 9000]) == [8000, nil, 12_000])
    }

    @Test func `the wait before a step is not work`() {
        var cycle = DutyCycle(floor: DutyCycle.standardFloor)
        cycle.noteRequests(at: .zero)
        let pauses = [5000, 9000].map { start in
            cycle.beginStep(at: Self.at(start))
            return cycle.endStep(at: Self.at(start + 200))
        }
        #expect(pauses == [false, true] && cycle.pauseEnd == Self.at(10_400))
    }

    @Test func `short steps are added up`() {
        #expect(Self.pauses(afterStepsAt: [200, 400]) == [nil, 1600])
    }

    @Test(arguments: [(2 << 20, 62_500), (8 << 20, 15_625), (.min, 125_000), (.max, 1953)] as [(Int, Int64)])
    func `a pause is at most the time of a batch at the floor`(floor: Int, microseconds: Int64) {
        #expect(Self.pauses(floor: floor, afterStepsAt: [500_000]) == [500_000 + microseconds])
    }

    @Test func `work does not pause from a second after the last requests on`() {
        #expect(Self.pauses(afterStepsAt: [999_999]) != [nil])
        #expect(Self.pauses(afterStepsAt: [1_000_000]) == [nil])
    }
}

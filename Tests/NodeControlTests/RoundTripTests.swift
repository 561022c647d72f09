import Testing

@testable import NodeControl

@Suite struct RoundTripTests {
    /// Returns the round trip after each sample, in milliseconds.
    private func follow(_ samples: [Int64]) -> [Int64] {
        var trip = RoundTrip()
        return samples.map { sample in
            let before = trip.nanoseconds
            #expect(trip.record(sample * 1_000_000) == (trip.nanoseconds != before))
            return trip.nanoseconds / 1_000_000
        }
    }

    @Test func `a peer is distant only after three samples, and stays near through four slow ones`() {
        #expect(follow([80, 90, 85]) == [0, 0, 80])
        #expect(follow([1, 500, 500, 500, 500, 9, 500]) == [0, 0, 0, 0, 0, 0, 0])
    }

    @Test func `a round trip changes only by half or more`() {
        #expect(follow([80, 80, 80, 60, 110, 110, 110, 110, 110]).dropFirst(2).allSatisfy { $0 == 80 })
        #expect(follow([12, 12, 12, 9, 7, 4]) == [0, 0, 12, 12, 7, 0])
    }
}

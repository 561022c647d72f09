import Causality
import Testing

@testable import Histories

/// The checker finds a key that has lost or regained a write, and accepts the same key without the fault.
@Suite struct FinalCheckerTests {
    private typealias Builder = HistoryBuilder

    @Test func `an acknowledged write that is gone is found, unless it was replaced`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1))
        let checker = FinalChecker()
        #expect(checker.check(Builder.object([(Builder.dot(1), write: 0)]), of: builder.key) == nil)
        #expect(checker.check(nil, of: builder.key)?.invariant == .acknowledgedIsPresent)
        builder.write(dot: Builder.dot(2))
        let second = Builder.object([(Builder.dot(2), write: 1)])
        #expect(checker.check(second, of: builder.key)?.invariant == .acknowledgedIsPresent)
        builder.write(past: [0], dot: Builder.dot(3))
        let third = Builder.object([(Builder.dot(3), write: 2)])
        #expect(checker.check(third, of: builder.key)?.what.hasPrefix("write 1") == true)
        builder.history.keys[0].writes[1].outcome = .unknown
        #expect(checker.check(third, of: builder.key) == nil)
    }

    @Test func `a write that comes back after it was replaced is found`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1))
        builder.write(past: [0], dot: Builder.dot(1, epoch: 2))
        let back = Builder.object([(Builder.dot(1), write: 0), (Builder.dot(1, epoch: 2), write: 1)])
        #expect(FinalChecker().check(back, of: builder.key)?.invariant == .overwrittenStaysGone)
    }

    @Test func `a write that was on more disks than were lost must survive`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1), copies: 2)
        #expect(FinalChecker(disksLost: 1).check(nil, of: builder.key)?.invariant == .survivesLoss)
        #expect(FinalChecker(disksLost: 2).check(nil, of: builder.key) == nil)
    }

    @Test func `an element of a set that is gone is found`() {
        var builder = Builder(.set)
        builder.write(dot: Builder.dot(1), elements: WriteSet(0))
        builder.write(past: [0], dot: Builder.dot(2), elements: WriteSet(1))
        let left = Builder.object([(Builder.dot(2), write: 1)])
        #expect(FinalChecker().check(left, of: builder.key)?.invariant == .acknowledgedIsPresent)
    }
}

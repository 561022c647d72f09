import Causality
import Coordinator
import StateMachines
import Testing

@testable import Histories

@Suite struct RaceCheckerTests {
    private typealias Builder = HistoryBuilder

    @Test func `a write that has replaced its reader's is found`() {
        for hasContext in [true, false] { loseWrite(hasContext: hasContext) }
    }

    private func loseWrite(hasContext: Bool) {
        var builder = Builder()
        builder.write(dot: Builder.dot(3), isBlind: true)
        builder.write(past: hasContext ? [0] : [], dot: Builder.dot(2), isBlind: !hasContext)
        // The first write has replaced the one that followed it.
        let repeated = Builder.object([(Builder.dot(3), write: 0)])
        if !hasContext {
            #expect(builder.read(repeated) == nil)
            builder.history.keys[0].writes[1].follows = WriteSet(0)
        }
        #expect(builder.read(repeated) == (hasContext ? .overwrittenStaysGone : .readersWritesLast))
        if hasContext { #expect(FinalChecker().check(repeated, of: builder.key)?.invariant == .acknowledgedIsPresent) }
    }

    /// Returns the verdict on two writes, from 0 to 10 and from 5 to 30, and reads that each take one tick.
    private func verdict(
        reads: [(began: Int64, shown: [Int])], by checker: RegisterChecker = RegisterChecker(),
        _ change: (inout History) -> Void = { _ in }
    ) -> Invariant? {
        var builder = Builder(.raced)
        for _ in 0..<2 { builder.write(isBlind: true) }
        builder.history.operations = []
        func add(_ kind: Histories.Operation.Kind, _ times: ClosedRange<Int64>, shown: [Int] = []) {
            builder.history.keys[0].operations.append(builder.history.operations.count)
            builder.history.operations.append(
                Histories.Operation(
                    kind: kind, key: 0, client: 0, node: 0, life: 0, options: RequestOptions(), began: times.lowerBound,
                    ended: times.upperBound, outcome: .done, shown: shown))
        }
        add(.write(0), 0...10)
        add(.write(1), 5...30)
        for (began, shown) in reads { add(.read, began...began + 1, shown: shown) }
        change(&builder.history)
        return checker.check(builder.key, builder.history.operations)?.invariant
    }

    @Test func `a key that is not one register is found`() {
        #expect(verdict(reads: [(6, []), (12, [0]), (14, [1]), (40, [1])]) == nil)
        #expect(verdict(reads: [(6, [1]), (12, [0]), (40, [0])]) == nil)
        #expect(verdict(reads: [(12, [0]), (14, [1]), (16, [0])]) == .healthyKeysAreRegisters)
        // The second write would have to take effect twice.
        #expect(verdict(reads: [(6, [1]), (12, [0]), (40, [1])]) == .healthyKeysAreRegisters)
        #expect(verdict(reads: [(12, [])]) == .healthyKeysAreRegisters)
        #expect(verdict(reads: [(12, [0])]) { $0.operations[2].isAmbiguous = true } == .healthyKeysAreRegisters)
        #expect(verdict(reads: []) { $0.operations[1].outcome = .unknown } == .healthyKeysAreRegisters)
    }

    @Test func `what follows the end of a cluster's health is not judged`() {
        var checker = RegisterChecker()
        checker.end = 16
        #expect(verdict(reads: [(12, [0]), (14, [1]), (16, [0])], by: checker) == nil)
    }

    @Test func `several values, or a value beside a later tombstone, are ambiguous`() {
        var (values, hidden) = (
            Builder.object([(Builder.dot(1), write: 0)]), Builder.object(Builder.dot(1), .tombstone)
        )
        #expect(!values.isAmbiguous && !hidden.isAmbiguous)
        var later = values
        let other = Builder.dot(1, epoch: 2).actor
        later.write(.tombstone, timestamp: HybridTimestamp(milliseconds: 1), seeing: .seen(CausalContext()), as: other)
        hidden.write(
            values.siblings[0].content, timestamp: HybridTimestamp(milliseconds: 1), seeing: .seen(CausalContext()),
            as: other)
        values.merge(Builder.object([(Builder.dot(1, epoch: 2), write: 1)]))
        #expect(values.isAmbiguous && later.isAmbiguous && !hidden.isAmbiguous)
    }
}

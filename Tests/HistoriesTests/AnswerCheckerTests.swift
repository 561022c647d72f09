import Causality
import Coordinator
import StateMachines
import Testing

@testable import Histories

/// The checker finds a response that breaks a rule, and accepts the same response without the fault.
@Suite struct AnswerCheckerTests {
    private typealias Builder = HistoryBuilder

    @Test func `a value that no client wrote is found`() {
        var builder = Builder()
        builder.write()
        #expect(builder.read(Builder.object([(Builder.dot(1), write: 0)])) == nil)
        #expect(builder.read(Builder.object([(Builder.dot(1), write: 1)])) == .nothingInvented)
    }

    @Test func `a dot of two writes and a write with two dots are found`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1))
        builder.write()
        #expect(builder.read(Builder.object([(Builder.dot(1), write: 1)])) == .dotsUnique)
        #expect(builder.read(Builder.object([(Builder.dot(1, epoch: 2), write: 0)])) == .dotsUnique)
        #expect(builder.read(Builder.object([(Builder.dot(1, epoch: 2), write: 1)])) == nil)
    }

    @Test func `a write without a context has one dot too`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1), isBlind: true)
        #expect(builder.read(Builder.object([(Builder.dot(1), write: 0)])) == nil)
        #expect(builder.read(Builder.object([(Builder.dot(2), write: 0)])) == .dotsUnique)
    }

    @Test func `a value that returns after a strict read has seen it replaced is found`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1), isBlind: true)
        func read(_ object: Object) -> Invariant? {
            let number = builder.operation(.read)
            builder.history.operations[number].seenReplaced = builder.key.seenReplaced
            return AnswerChecker().check(.found(object), to: number, in: &builder.history)?.invariant
        }
        let value = Builder.object([(Builder.dot(1), write: 0)])
        #expect(read(value) == nil && read(value) == nil)
        #expect(read(Builder.object(Builder.dot(2), .tombstone)) == nil)
        #expect(read(value) == .replacedStaysGone)
    }

    @Test func `a value that a write without a context has not replaced is found`() {
        let (old, new) = (Builder.dot(1), Builder.dot(1, epoch: 2))
        var builder = Builder()
        builder.write(dot: old)
        builder.write(dot: new, isBlind: true)
        let number = builder.operation(.read)
        builder.history.operations[number].overwritten = CausalContext([old])
        func check(_ object: Object) -> Invariant? {
            AnswerChecker().check(.found(object), to: number, in: &builder.history)?.invariant
        }
        #expect(check(Builder.object([(new, write: 1)])) == nil)
        #expect(check(Builder.object([(old, write: 0), (new, write: 1)])) == .plainWritesReplace)
    }

    @Test func `a write that was reported as not applied is found`() {
        var builder = Builder()
        builder.write(outcome: .notApplied)
        #expect(builder.read(Builder.object([(Builder.dot(1), write: 0)])) == .refusedIsNotWritten)
    }

    @Test func `a sibling that had seen another is found`() {
        var builder = Builder()
        builder.write()
        builder.write()
        builder.write(past: [0])
        #expect(builder.read(Builder.object([(Builder.dot(1), 0), (Builder.dot(1, epoch: 2), 1)])) == nil)
        #expect(
            builder.read(Builder.object([(Builder.dot(1), 0), (Builder.dot(1, epoch: 3), 2)])) == .siblingsConcurrent)
    }

    @Test func `a read that shows a value and knows the write that replaced it is found`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1))
        builder.write(past: [0], dot: Builder.dot(1, epoch: 2))
        builder.write(dot: Builder.dot(2, epoch: 2))
        #expect(builder.read(Builder.object([(Builder.dot(1), write: 0)])) == nil)
        // The context of the second sibling contains the first dot of its actor, which is that of write 1.
        let back = Builder.object([(Builder.dot(1), write: 0), (Builder.dot(2, epoch: 2), write: 2)])
        #expect(builder.read(back) == .overwrittenStaysGone)
    }

    @Test func `an object with another sibling is found`() {
        let dots = [Builder.dot(1), Builder.dot(1, epoch: 2)]
        let conditions: [(Precondition, isBroken: Bool)] = [
            (.none, false), (.present, false), (.unchanged(since: CausalContext()), true), (.absent, true),
        ]
        for (precondition, isBroken) in conditions {
            var builder = Builder()
            builder.write()
            builder.write()
            builder.history.keys[0].writes[1].precondition = precondition
            let number = builder.operation(.write(1))
            func check(_ object: Object) -> Invariant? {
                AnswerChecker().check(.written(dot: dots[1], object: object), to: number, in: &builder.history)?
                    .invariant
            }
            #expect(check(Builder.object([(dots[1], write: 1)])) == nil)
            #expect(
                check(Builder.object([(dots[0], write: 0), (dots[1], write: 1)]))
                    == (isBroken ? .preconditionsHold : nil))
        }
    }

    @Test func `a read that does not know what the writer had seen is found`() {
        var builder = Builder()
        builder.write()
        let shown = Builder.object([(Builder.dot(2), write: 0)])
        builder.history.keys[0].writes[0].context = CausalContext([Builder.dot(1)])
        #expect(builder.read(shown) == nil, "an actor's dots are issued in order")
        builder.history.keys[0].writes[0].context = CausalContext([Builder.dot(1, epoch: 2)])
        #expect(builder.read(shown) == .causesAreKnown)
    }

    @Test func `more siblings than the limit are found`() {
        var builder = Builder()
        builder.write()
        builder.write()
        let both = Builder.object([(Builder.dot(1), write: 0), (Builder.dot(1, epoch: 2), write: 1)])
        var checker = AnswerChecker()
        checker.siblingLimit = 2
        #expect(builder.read(both, by: checker) == nil)
        checker.siblingLimit = 1
        #expect(builder.read(both, by: checker) == .bounded)
    }

    @Test func `a value that has lost its bytes and never expires is found`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1))
        let value = Builder.object(
            Builder.dot(1), .value(Builder.value(of: 0), contentType: "text/plain"), expiry: 1000)
        let shrunken = value.shrunk(at: 2000)
        #expect(shrunken?.siblings.first?.isShrunken == true)
        #expect(builder.read(shrunken) == .valuesEndInTime)
        builder.history.keys[0].writes[0].timeToLive = 500
        #expect(builder.read(shrunken) == nil)
    }

    @Test func `a value that became a tombstone of the same write is found, unless it may have expired`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1))
        let tombstone = Builder.object(Builder.dot(1), .tombstone)
        var checker = AnswerChecker()
        checker.hidesExpiredValues = true
        #expect(builder.read(tombstone, by: checker) == .dotsUnique, "it has no end")
        builder.history.keys[0].writes[0].timeToLive = 500
        #expect(builder.read(tombstone, by: checker) == nil)
        #expect(builder.read(tombstone) == .dotsUnique, "these nodes do not replace expired values")
    }

    @Test func `a strict read that misses an earlier strict write is found`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1))
        let settled = CausalContext([Builder.dot(1)])
        #expect(builder.read(Builder.object([(Builder.dot(1), write: 0)]), settled: settled) == nil)
        #expect(builder.read(Object(), settled: settled) == .readsRegular)
        #expect(builder.read(nil, settled: settled) == .readsRegular)
        var checker = AnswerChecker()
        checker.isRegular = false
        #expect(builder.read(nil, settled: settled, by: checker) == nil, "a disk was lost")
    }

    @Test func `a strict read that breaks a session guarantee is found`() {
        var builder = Builder()
        builder.write(dot: Builder.dot(1))
        let shown = Builder.object([(Builder.dot(1), write: 0)])
        let other = CausalContext([Builder.dot(1, epoch: 2)])
        let sessions: [(Session, Invariant)] = [
            (Session(read: other), .monotonicReads), (Session(written: other), .readYourWrites),
            (Session(followed: other), .writesFollowReads), (Session(preceded: other), .monotonicWrites),
        ]
        for (session, guarantee) in sessions {
            #expect(builder.read(shown, session: session) == guarantee)
            #expect(builder.read(nil, session: session) == guarantee)
            #expect(builder.read(shown, session: session, by: AnswerChecker(keepsSessions: false)) == nil)
        }
        #expect(builder.read(shown, session: Session(read: CausalContext([Builder.dot(1)]))) == nil)
    }

    @Test func `a client that reads a write joins the session of its writer`() {
        let contexts = (1...4).map { CausalContext([Builder.dot(1, epoch: $0)]) }
        let writer = Session(read: contexts[0], written: contexts[1], followed: contexts[2], preceded: contexts[3])
        var session = Session(read: contexts[3])
        session.follow(writer)
        #expect(session.followed == CausalContext([Builder.dot(1), Builder.dot(1, epoch: 3)]))
        #expect(session.preceded == CausalContext([Builder.dot(1, epoch: 2), Builder.dot(1, epoch: 4)]))
        #expect(session.read == contexts[3])
        #expect(session.lacking(in: contexts[3]).map(\.guarantee) == [.writesFollowReads, .monotonicWrites])
    }
}

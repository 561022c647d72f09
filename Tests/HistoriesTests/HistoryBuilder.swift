import Causality
import Coordinator
import StateMachines

@testable import Histories

/// Builds the history of one key, written by one client.
struct HistoryBuilder {
    var history = History()

    init(_ model: KeyModel = .register) {
        history.keys = [KeyHistory(name: "key", model: model)]
    }

    var key: KeyHistory { history.keys[0] }

    /// Returns a dot. Those of two epochs are concurrent.
    static func dot(_ counter: UInt64, epoch: UInt64 = 1) -> Dot {
        Dot(actor: ActorID(node: NodeID(high: 1, low: 2), epoch: epoch), counter: counter)
    }

    /// Returns an object that shows the values of these writes under these dots.
    static func object(_ siblings: [(dot: Dot, write: Int)]) -> Object {
        var result = Object()
        for (dot, write) in siblings {
            result.merge(object(dot, .value(value(of: write), contentType: "text/plain")))
        }
        return result
    }

    /// Returns an object with one sibling.
    static func object(_ dot: Dot, _ content: Sibling.Content, expiry: UInt64 = 0) -> Object {
        var result = Object()
        // An actor issues its dots in order, so earlier values come first, and are replaced.
        for counter in 1...dot.counter {
            result.write(
                counter == dot.counter ? content : .tombstone, expiry: counter == dot.counter ? expiry : 0,
                timestamp: .zero, seeing: .everythingHere, as: dot.actor)
        }
        return result
    }

    static func value(of write: Int) -> ByteBuffer { ByteBuffer(string: "key write \(write) of client 0") }

    /// Adds a write whose client had seen the writes `past`.
    mutating func write(
        past: [Int] = [], outcome: Outcome = .done, dot: Dot? = nil, elements: WriteSet = WriteSet(), copies: Int = 2,
        isBlind: Bool = false
    ) {
        let number = key.writes.count
        var seen = WriteSet()
        for one in past {
            seen.insert(one)
        }
        if let dot {
            history.keys[0].writeOfDot[dot] = number
        }
        history.keys[0].writes.append(
            Write(
                operation: operation(.write(number)), client: 0, value: Self.value(of: number), past: seen,
                unnamed: CausalContext(), isBlind: isBlind, elements: elements, began: 0, ended: 1, outcome: outcome,
                dot: dot, copies: copies))
    }

    /// Adds a strict request. Returns its number.
    mutating func operation(
        _ kind: Histories.Operation.Kind, settled: CausalContext? = nil, session: Session? = nil
    ) -> Int {
        history.operations.append(
            Histories.Operation(
                kind: kind, key: 0, client: 0, node: 0, life: 0, options: RequestOptions(sloppy: false), began: 0,
                settled: settled, session: session))
        return history.operations.count - 1
    }

    /// Adds a strict read. Returns the rule that its response breaks.
    mutating func read(
        _ object: Object?, settled: CausalContext? = nil, session: Session? = nil,
        by checker: AnswerChecker = AnswerChecker()
    ) -> Invariant? {
        let number = operation(.read, settled: settled, session: session)
        return checker.check(object.map { .found($0) } ?? .absent, to: number, in: &history)?.invariant
    }
}

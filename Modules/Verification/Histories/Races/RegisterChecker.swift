import Causality
import Coordinator
import StateMachines

/// Checks that a key which gets no contexts is one linearizable register, as it must be in a cluster without faults.
package struct RegisterChecker: Sendable {
    /// When the cluster may have ceased to be healthy, in nanoseconds. Later responses are not judged.
    package var end: Int64 = .max
    /// The most positions that the search for an order visits.
    package var workLimit: Int = 500_000

    package init() {}

    /// Checks the requests of a key whose racers are plain (``RaceOptions/isPlain``).
    package func check(_ key: KeyHistory, _ operations: [Operation]) -> Violation? {
        for number in key.operations where operations[number].ended < end {
            guard let flaw = Self.flaw(of: operations[number]) else { continue }
            return Violation(.healthyKeysAreRegisters, flaw, key: key.name, operation: number)
        }
        let calls: [AtomicCall] = key.operations.map { Self.call(for: operations[$0], of: key) }
        switch OrderSearch(calls, until: end, tolerance: nil).run(limit: workLimit) {
        case .linearizable:
            return nil
        case .unexplained(let call):
            return Violation(
                .healthyKeysAreRegisters, "no order of the requests explains the marked one", key: key.name,
                operation: key.operations[call])
        case .undecided(let call):
            return Violation(
                .orderIsDecided, "the search gave up after \(workLimit) positions", key: key.name,
                operation: key.operations[call])
        }
    }

    private static func flaw(of operation: Operation) -> String? {
        if operation.isAmbiguous { return "a read finds siblings" }
        // That is a `DEL` which has found nothing.
        if operation.outcome == .done || operation.failure == .preconditionFailed { return nil }
        return "a request fails in a cluster without faults"
    }

    /// Returns a request in the form that ``OrderSearch`` takes. The number of a write stands for its value.
    private static func call(for operation: Operation, of key: KeyHistory) -> AtomicCall {
        func value(of write: Int) -> ByteBuffer? { key.writes[write].value.map { _ in ByteBuffer(integer: write) } }
        var call: AtomicCall = AtomicCall(kind: .strictRead(.quorum), began: operation.began, ended: operation.ended)
        let dot: Dot = Dot(actor: ActorID(node: .zero, epoch: 1), counter: 1)
        switch operation.kind {
        case .read:
            call.response = operation.shown.compactMap(value).first.map { .found(object(of: $0)) } ?? .absent
        case .write(let write) where key.writes[write].precondition == .present:
            call.kind = .atomic(AtomicOperation(.delete, returning: .result))
            call.response = .returned(ByteBuffer(string: "1"), dot: dot)
        case .write(let write):
            call.kind = .plainWrite(value(of: write))
            call.response = .written(dot: dot, object: nil)
        }
        if operation.outcome != .done { call.response = operation.failure.map { .failed($0) } }
        return call
    }

    private static func object(of value: ByteBuffer) -> Object {
        var object: Object = Object()
        object.write(
            .value(value, contentType: ""), timestamp: .zero, seeing: .everythingHere,
            as: ActorID(node: .zero, epoch: 1))
        return object
    }
}

extension Object {
    /// Whether HTTP's clients find several values, or another than Redis's clients, who get the last write.
    var isAmbiguous: Bool {
        let count: Int = siblings.count { $0.content != .tombstone }
        return count > 1 || count == 1 && latest(at: 0) == nil
    }
}

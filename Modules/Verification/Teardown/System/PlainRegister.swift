import Causality
import StateMachines

/// The values of a system that keeps one plain value for each key, in the form that the checkers judge.
///
/// The checkers compare objects: values with the dots of their writes, and a context of all writes that a copy knows. A
/// plain register has neither. But each value that Teardown writes is unique and contains the number of its write among
/// those of its key, from 0. So the value itself says which write a read has found: write 4 has the dot 5, and a copy
/// that shows it knows the dots 1 to 5.
///
/// This is sound if a key's value is only ever replaced by that of a later write, so that a copy with write 4 has
/// nothing to learn from the writes 0 to 3. Therefore the client must write on this condition, which the system must
/// check itself: a write that timed out may be applied much later, over newer ones. A write that fails the condition
/// was not applied. A write that has seen nothing must not replace anything, because a register cannot keep both.
public enum PlainRegister {
    /// Returns the dot of the write of a value; `nil` if the workload did not write it to this key.
    public static func dot(of value: ByteBuffer, at key: ByteBuffer) -> Dot? {
        number(of: value, at: key).map { Dot(actor: writer, counter: $0 + 1) }
    }

    /// Returns the object that shows a value. A value that the workload did not write gets the first dot, and the
    /// checkers report it.
    public static func object(showing value: ByteBuffer, at key: ByteBuffer) -> Object {
        var known = CausalContext()
        if let number = number(of: value, at: key), number > 0 {
            known = CausalContext(VersionVector(CollectionOfOne(Dot(actor: writer, counter: number))))
        }
        var object = Object()
        object.write(.value(value, contentType: "text/plain"), timestamp: .zero, seeing: .seen(known), as: writer)
        return object
    }

    /// The issuer of all dots.
    private static let writer = ActorID(node: NodeID(high: 0, low: 1), epoch: 1)

    /// The form is `KEY write NUMBER of client CLIENT`, and anything after it.
    private static func number(of value: ByteBuffer, at key: ByteBuffer) -> UInt64? {
        let prefix = Array(key.readableBytesView) + Array(" write ".utf8)
        let bytes = value.readableBytesView
        guard bytes.starts(with: prefix) else { return nil }
        let digits = bytes.dropFirst(prefix.count).prefix { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
        // With more digits it is not one of the workload's numbers, and could exceed the counter of a dot.
        guard (1...15).contains(digits.count) else { return nil }
        return digits.reduce(0) { 10 * $0 + UInt64($1 - UInt8(ascii: "0")) }
    }
}

import RDBFormat
import StateMachines

/// The value of a key, as commands see it at either port. A key without a value is an empty collection, and the
/// reverse. A function throws `WRONGTYPE` for a value of another kind.
protocol KeyValue: AnyObject {
    /// The cluster's time, in milliseconds since 1970.
    var wall: UInt64 { get }
    /// The maximum size of a string, in bytes.
    var byteLimit: Int { get }
    /// The error for a larger string.
    var tooLarge: CommandError { get }
    var kind: ValueKind? { get }
    var exists: Bool { get }
    /// When the value expires, in milliseconds since 1970; 0 if it never does, or if there is none.
    var expiry: UInt64 { get }

    /// Returns the value of another key of the command.
    func neighbour(named name: ByteBuffer) throws -> any KeyValue
    func delete()
    /// Changes the expiry of the value. A time that has passed deletes it.
    func expire(at time: UInt64)
    /// Names the changes so far in keyspace notifications. Otherwise they get the name of their command.
    func announce(_ event: String) throws
    /// Counts work of about one element. Throws if the command has a time limit, and has reached it.
    func spend() throws
    /// Returns new random numbers. Each run of a program may get others, because only one run counts, with both its
    /// value and its output.
    func generator() -> SeededGenerator
    /// Replaces a value of any kind by the items that `next` returns. It changes nothing before it has them all.
    func restore(_ kind: ValueKind, expiry: UInt64, from next: () throws -> RDBItem?) throws

    func string() throws -> ByteBuffer?
    func stringLength() throws -> Int
    /// Returns as much of a range as the string has.
    func string(in range: Range<Int>) throws -> ByteBuffer
    /// Replaces a value of any kind by a string, which keeps its expiry.
    func store(_ string: ByteBuffer) throws
    func store(changed string: ByteBuffer) throws
    /// Changes a range of the string, after it has got zeros up to the range's end. `change` keeps the number of the
    /// bytes, and returns whether it has written.
    func changeString(in range: Range<Int>, _ change: (inout ByteBuffer) -> Bool) throws

    func list() throws -> any ListView
    func members(of kind: ValueKind) throws -> any MemberView
    func stream() throws -> RowStream
    /// Returns a reader of the stored JSON, if there is one and it is the faster way to a few elements.
    func scan(_ kind: ValueKind) throws -> CollectionReader?
}

extension KeyValue {
    var tooLarge: CommandError { .tooLarge(.string, limit: byteLimit) }

    func spend() throws {}

    func generator() -> SeededGenerator { SeededGenerator(seed: .random(in: .min ... .max)) }

    func announce(_ event: String) throws {}

    func scan(_ kind: ValueKind) throws -> CollectionReader? { nil }
}

extension ByteBuffer {
    /// Returns as much of a range as there is.
    func part(_ range: Range<Int>) -> ByteBuffer { dropping(range.lowerBound).first(range.count) }

    /// Adds zeros up to the end of a range, and changes that. Returns whether it has grown or `change` has written.
    mutating func changePart(_ range: Range<Int>, _ change: (inout ByteBuffer) -> Bool) -> Bool {
        let added = writeRepeatingByte(0, count: Swift.max(range.upperBound - readableBytes, 0))
        var bytes = part(range).detached
        guard change(&bytes) else { return added > 0 }
        setBuffer(bytes, at: readerIndex + range.lowerBound)
        return true
    }
}

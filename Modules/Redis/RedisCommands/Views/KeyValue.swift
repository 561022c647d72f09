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
    /// Replaces a value of any kind by a string, which keeps its expiry.
    func store(_ string: ByteBuffer) throws
    func store(changed string: ByteBuffer) throws
    /// Changes the string, after it has got zeros up to a length. `change` returns whether it has written.
    func changeString(paddedTo length: Int, _ change: (inout ByteBuffer) -> Bool) throws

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

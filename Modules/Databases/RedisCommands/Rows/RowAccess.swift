import Hashing
import RowGroups
import StateMachines

/// The rows of a database for one step, and the time and the memory that it has used. The module's page has the layout.
final class RowAccess {
    /// The first byte of a row's key.
    enum Area: UInt8 {
        case settings = 1, records, expiries, watches, watchExpiries, contents, overflow
    }

    /// The work between two readings of the processor time, which take a system call.
    private static let workPerCheck: Int = 256

    let rows: GroupRows
    let limits: DatabaseLimits
    private(set) lazy var deadline: ProcessorDeadline = ProcessorDeadline(
        after: limits.time, on: limits.clocks.processor, setting: limits.timeSetting)
    /// The size of what the current command has read and may still have.
    var heldBytes: Int = 0
    var conduct: StepConduct = StepConduct()
    private var work: Int = 0
    /// The size of the largest value that the step has read or restores. No limit may keep a step from returning or
    /// moving it.
    private var storedBytes: Int = 0
    var isInTransaction: Bool = false

    init(_ rows: GroupRows, within limits: DatabaseLimits) {
        (self.rows, self.limits) = (rows, limits)
    }

    subscript(area: Area) -> Section { Section(access: self, prefix: Self.prefixes[Int(area.rawValue)]) }

    private static let prefixes: [ByteBuffer] = (0...Area.overflow.rawValue).map { ByteBuffer(integer: $0) }

    /// Counts work, in units of about one row. Throws if the step has run out of time.
    func spend(_ amount: Int = 1) throws(GroupFailure) {
        work += amount
        guard work >= Self.workPerCheck else { return }
        work = 0
        guard deadline.hasPassed else { return }
        throw GroupFailure(
            .invalid,
            "it needs more than \(Int(limits.time / .milliseconds(1))) ms of processor time: "
                + "do less at once, or raise \(limits.timeSetting)")
    }

    /// Counts something that the command keeps in memory.
    func hold(_ byteCount: Int) throws(GroupFailure) {
        heldBytes += byteCount + 48
        let limit = max(stepBytes + stepBytes / 2, 64 << 20)
        guard heldBytes > limit else { return }
        throw GroupFailure(
            .tooLarge,
            "it reads more than \(limit) bytes at once: take fewer elements at a time (\(DatabaseLimits.stepAdvice))")
    }

    func noteStored(_ byteCount: Int) { storedBytes = min(max(storedBytes, byteCount), DatabaseLimits.storedBytes) }

    /// The size of the reply, and of what a script passes at once. Laravel's pop returns its job twice.
    var stepBytes: Int { max(limits.stepBytes, 2 * DatabaseLimits.wrapped(storedBytes)) }

    var stringBytes: Int { max(limits.valueBytes, storedBytes) }

    func check(replyOf byteCount: Int) throws(GroupFailure) {
        guard byteCount > stepBytes else { return }
        throw GroupFailure(
            .tooLarge,
            "the reply would have more than \(stepBytes) bytes: ask for fewer elements at a time "
                + "(\(DatabaseLimits.stepAdvice))")
    }

    func check(element: ByteBuffer) throws(GroupFailure) {
        let moved = min(DatabaseLimits.wrapped(storedBytes), DatabaseLimits.storedBytes)
        guard element.readableBytes > max(isInTransaction ? limits.wrappedBytes : limits.valueBytes, moved) else {
            return
        }
        throw GroupFailure(
            .tooLarge,
            "an element has \(element.readableBytes) bytes, and the limit is \(limits.valueBytes) "
                + "(\(limits.valueSetting))")
    }

    /// Throws unless a field with its value, or all fields of a stream's entry, can be exported and imported as one.
    func check(entryOf byteCount: Int) throws(GroupFailure) {
        guard byteCount > DatabaseLimits.storedBytes else { return }
        throw GroupFailure(.tooLarge, "an entry has more than \(DatabaseLimits.storedBytes) bytes: split it")
    }
}

extension ByteBuffer {
    /// The number of bytes of a ``hashed`` name before the name.
    static let hashBytes: Int = 4

    /// Creates a number in bytes that sort like it, and that begin no other number.
    init(sorting number: UInt64) {
        self.init(capacity: 9)
        write(sorting: number)
    }

    mutating func write(sorting number: UInt64) {
        let length: Int = 8 - number.leadingZeroBitCount / 8
        writeInteger(UInt8(length))
        Swift.withUnsafeBytes(of: number.bigEndian) {
            _ = writeBytes(UnsafeRawBufferPointer(rebasing: $0.suffix(length)))
        }
    }

    /// A name behind its hash. In this order, the cursor of a scan is a small number, and needs no state.
    var hashed: ByteBuffer { hashed(in: nil) }

    /// Returns the ``hashed`` name, as a key of an area.
    func hashed(in area: RowAccess.Area?) -> ByteBuffer {
        var key: ByteBuffer = ByteBuffer(capacity: Self.hashBytes + readableBytes + 1)
        if let area { key.writeInteger(area.rawValue) }
        key.writeInteger(UInt32(truncatingIfNeeded: Checksum.of(self, seed: 0)))
        key.writeImmutableBuffer(self)
        return key
    }

    func followed(by other: ByteBuffer) -> ByteBuffer {
        guard other.readableBytes > 0 else { return self }
        var both: ByteBuffer = ByteBuffer(capacity: readableBytes + other.readableBytes)
        both.writeImmutableBuffer(self)
        both.writeImmutableBuffer(other)
        return both
    }

    func first(_ count: Int) -> ByteBuffer { getSlice(at: readerIndex, length: count) ?? self }

    func dropping(_ count: Int) -> ByteBuffer {
        var rest: ByteBuffer = self
        rest.moveReaderIndex(forwardBy: Swift.min(count, readableBytes))
        return rest
    }
}

import Hashing
import RowGroups
import StateMachines

/// What the steps of the atomic port may use at their runner.
package struct DatabaseLimits: Sendable {
    /// The size of a string or an element, in bytes.
    let valueBytes: Int
    /// The processor time of a step.
    let time: Duration
    let clocks: Stopwatches

    package init(valueBytes: Int, time: Duration, clocks: Stopwatches = .system) {
        self.valueBytes = valueBytes
        self.time = time
        self.clocks = clocks
    }

    /// The limits for expiry and copies, which a low limit for scripts must not prevent.
    var forUpkeep: DatabaseLimits {
        DatabaseLimits(valueBytes: valueBytes, time: max(time, Program.standardTimeLimit), clocks: clocks)
    }
}

/// The rows of a database for one step, and the time and the memory that it has used. The module's page has the layout.
final class RowAccess {
    /// The first byte of a row's key.
    enum Area: UInt8 {
        case settings = 1, records, expiries, watches, watchExpiries, contents, overflow
    }

    private static let heldByteLimit: Int = 64 << 20
    /// The work between two readings of the processor time, which take a system call.
    private static let workPerCheck: Int = 256

    let rows: GroupRows
    let limits: DatabaseLimits
    private(set) lazy var deadline: ProcessorDeadline = ProcessorDeadline(
        after: limits.time, on: limits.clocks.processor)
    /// The size of what the current command has read and may still have.
    var heldBytes: Int = 0
    private var work: Int = 0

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
                + "do less at once, or raise --script-time-limit")
    }

    /// Counts something that the command keeps in memory.
    func hold(_ byteCount: Int) throws(GroupFailure) {
        heldBytes += byteCount + 48
        guard heldBytes > Self.heldByteLimit else { return }
        throw GroupFailure(
            .tooLarge, "it reads more than \(Self.heldByteLimit) bytes at once: take fewer elements at a time")
    }

    func check(element: ByteBuffer) throws(GroupFailure) {
        guard element.readableBytes > limits.valueBytes else { return }
        throw GroupFailure(
            .tooLarge,
            "an element has \(element.readableBytes) bytes, and the limit is \(limits.valueBytes) (--max-value-size)")
    }
}

extension ByteBuffer {
    /// The number of bytes of a ``hashed`` name before the name.
    static let hashBytes: Int = 4

    /// Creates a number in bytes that sort like it, and that begin no other number.
    init(sorting number: UInt64) {
        let length: Int = 8 - number.leadingZeroBitCount / 8
        self.init(capacity: 9)
        writeInteger(UInt8(length))
        Swift.withUnsafeBytes(of: number.bigEndian) { _ = writeBytes($0.suffix(length)) }
    }

    /// A name behind its hash. In this order, the cursor of a scan is a small number, and needs no state.
    var hashed: ByteBuffer {
        var key: ByteBuffer = ByteBuffer(capacity: Self.hashBytes + readableBytes + 1)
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

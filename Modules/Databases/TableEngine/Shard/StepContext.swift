import Causality
import RowGroups
import StateMachines
import TableItems

/// A group of tables while a step runs on it.
final class StepContext {
    /// The first row of each group.
    struct State: Packable {
        private static let format: Int = 1
        /// The same, followed by a sharding other than the standard one.
        private static let shardedFormat: Int = 2

        /// The catalogue's version. A shard refuses steps that were planned under an earlier one.
        var version: Int = 0
        /// The generation that new receipts join, and when it has begun.
        var generation: UInt64 = 0
        var generationTime: UInt64 = 0
        /// In the catalogue, that of all tables.
        var sharding: Sharding = .standard

        init() {}

        init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
            let format: Int = try buffer.unpack()
            guard format == Self.format || format == Self.shardedFormat else { throw .invalid("format") }
            (version, generation, generationTime) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
            if format == Self.shardedFormat { sharding = try buffer.unpack() }
        }

        func encode(into buffer: inout ByteBuffer) {
            buffer.pack(sharding == .standard ? Self.format : Self.shardedFormat, version, generation, generationTime)
            if sharding != .standard { buffer.pack(sharding) }
        }
    }

    private static let stateKey: ByteBuffer = RowKeys.key(.state)

    let rows: GroupRows
    let time: CommonTime
    let limits: TableLimits
    private(set) var state: State = State()
    /// The row whose removal the step waits for.
    var awaited: ByteBuffer?
    /// Whether the step stores something that a full disk has to refuse. All else ends transactions or frees space.
    var addsData: Bool = false
    /// Whether the step begins a write whose receipt may outweigh what it deletes. Many of these fill any reserve.
    var freesLessThanReceipt: Bool = false
    /// Whether the request is a first try that has met the receipt of another one.
    var sharesInvocation: Bool = false
    /// Whether such a request ends with this step, or has waited in vain and may give up.
    var reportsCollision: Bool = false
    var handover: Handover = Handover()

    init(_ rows: GroupRows, at time: CommonTime, limits: TableLimits) throws(GroupFailure) {
        (self.rows, self.time, self.limits) = (rows, time, limits)
        if let stored: State = try value(for: Self.stateKey) { state = stored }
    }

    var intents: Intents { Intents(context: self) }
    var receipts: Receipts { Receipts(context: self) }
    var streams: StreamEntries { StreamEntries(context: self) }
    /// The generations that have receipts, the later one first.
    var generations: [UInt64] { [state.generation, state.generation &- 1] }

    /// A time that has surely come, in milliseconds since 1970.
    var certainTime: UInt64 { time.agreement == .unchecked ? 0 : time.wall }

    /// Returns whether a time is far from now, in either direction, so that a wrong clock does not block an item.
    func isOverdue(_ start: UInt64, by age: UInt64) -> Bool { max(start, time.wall) - min(start, time.wall) >= age }

    /// Returns whether more than some milliseconds have surely passed.
    func hasPassed(_ age: UInt64, since start: UInt64) -> Bool { certainTime > start && certainTime - start > age }

    func changeState(_ change: (inout State) -> Void) throws(GroupFailure) {
        change(&state)
        try rows.setInHead(Self.stateKey, to: state.packed)
    }

    func raiseVersion(to version: Int) throws(GroupFailure) {
        if version > state.version { try changeState { $0.version = version } }
    }

    func value<Value: Packable>(for key: ByteBuffer) throws(GroupFailure) -> Value? {
        guard let bytes = try rows.value(for: key) else { return nil }
        return try Value(stored: bytes)
    }

    func values<Value: Packable>(in range: KeyRange) throws(GroupFailure) -> [Value] {
        try rows.rows(in: range, limit: .max).map { row throws(GroupFailure) in try Value(stored: row.value) }
    }

    /// Visits the rows of a range until `visit` returns false. It reads few more than that, because they may be large.
    func scan(
        _ range: KeyRange, isReversed: Bool = false, expecting count: Int = 16,
        visit: (_ key: ByteBuffer, _ value: ByteBuffer) throws(GroupFailure) -> Bool
    ) throws(GroupFailure) {
        var (rest, step): (KeyRange, Int) = (range, min(max(count, 1), 16))
        while rest.contains(rest.start) {
            let found: [GroupRows.Row] = try rows.rows(in: rest, isReversed: isReversed, limit: step)
            for row in found where try !visit(row.key, row.value) { return }
            guard found.count == step, let last = found.last else { return }
            rest = rest.after(last.key, isReversed: isReversed)
            if last.value.readableBytes * step < 64 << 10 { step = min(2 * step, 128) }
        }
    }
}

extension Packable {
    init(stored bytes: ByteBuffer) throws(GroupFailure) {
        do { try self.init(packed: bytes) } catch {
            throw GroupFailure(
                .invalid, "a node cannot read data of a table, which a later release may have written: \(error)")
        }
    }
}

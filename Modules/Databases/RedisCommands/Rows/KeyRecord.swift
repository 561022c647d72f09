import StateMachines

/// The row of a key.
///
///     kind 1 · stamp 8 · expiry n · number n · state
struct KeyRecord {
    private static let kinds: [ValueKind] = [.string, .list, .hash, .set, .sortedSet, .stream]

    let kind: ValueKind
    /// A random number of the last change, for `WATCH`.
    var stamp: UInt64 = 0
    /// In milliseconds since 1970; 0 for never.
    var expiry: UInt64
    /// The number under which its other rows lie, so that `RENAME` moves none; 0 if it has none.
    var number: UInt64
    /// A short string, or the ``RowCollection/state``.
    let state: ByteBuffer
}

extension KeyRecord {
    init(decoding bytes: ByteBuffer) throws(DecodingFailure) {
        var rest: ByteBuffer = bytes
        kind = Self.kinds[try rest.decodeCount(limit: Self.kinds.count - 1, "kind")]
        (stamp, expiry, number) = try (
            rest.decodeInteger("stamp"), rest.decodeVarint("expiry"), rest.decodeVarint("number")
        )
        state = rest
    }

    var encoded: ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer(capacity: 30 + state.readableBytes)
        bytes.writeMultipleIntegers(UInt8(Self.kinds.firstIndex(of: kind) ?? 0), stamp)
        bytes.writeVarint(expiry)
        bytes.writeVarint(number)
        bytes.writeImmutableBuffer(state)
        return bytes
    }
}

/// A collection whose elements are rows. It writes these at once, and its key's record has the rest.
protocol RowCollection: AnyObject {
    /// Opens a collection, which is empty without a state.
    init(in section: Section, of kind: ValueKind, state: ByteBuffer?) throws
    /// What the record has to keep; `nil` if the collection has ended, and has no rows.
    var state: ByteBuffer? { get }
    var count: Int { get }
    /// Whether it has been changed since this was last reset.
    var isChanged: Bool { get set }
}

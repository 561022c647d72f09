import StateMachines

/// What a member announces of its distance, as its gossip metadata (<doc:NearMembers>).
///
///     reach 4 · then, once it has been far: whether it is far 1 · start 8 · pause 4
struct DistanceNotice: Equatable {
    /// The round trip in which the member gets a majority, in milliseconds; 0 if that is near.
    var reach: UInt32 = 0
    /// Whether the member is far after the pause. Until then, the opposite holds.
    var isFar: Bool = false
    /// When the pause begins, in milliseconds of the common time; 0 if the member has never been far.
    var start: UInt64 = 0
    /// In milliseconds.
    var pause: UInt32 = 0

    init() {}

    /// Reads as much as the metadata has.
    init(_ metadata: ByteBuffer) {
        var rest: ByteBuffer = metadata
        reach = rest.readInteger() ?? 0
        guard let (flag, start, pause) = rest.readMultipleIntegers(as: (UInt8, UInt64, UInt32).self) else { return }
        (isFar, self.start, self.pause) = (flag != 0, start, pause)
    }

    var metadata: ByteBuffer {
        var bytes: ByteBuffer = ByteBuffer()
        if self != DistanceNotice() { bytes.writeInteger(reach) }
        if start != 0 { bytes.writeMultipleIntegers(UInt8(isFar ? 1 : 0), start, pause) }
        return bytes
    }
}

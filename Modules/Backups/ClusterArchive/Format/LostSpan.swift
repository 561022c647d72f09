import StateMachines
import TableItems

/// The times of consecutive points that lack files, in milliseconds since 1970.
package struct LostSpan: Equatable, Sendable, Packable {
    package let first: UInt64
    package let last: UInt64

    init(_ times: ClosedRange<UInt64>) {
        first = times.lowerBound
        last = times.upperBound
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        first = try buffer.unpack()
        last = try buffer.unpack()
        guard first <= last else { throw .invalid("lost times") }
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(first, last) }

    package func contains(_ time: UInt64) -> Bool { first <= time && time <= last }
}

extension [LostSpan] {
    /// The first ones joined, so that a note has room for them.
    var bounded: [LostSpan] {
        guard count > WindowGap.limit else { return self }
        return [LostSpan(self[0].first...self[count - WindowGap.limit].last)] + suffix(WindowGap.limit - 1)
    }
}

import StateMachines
import TableItems

/// A long time between two states of which the archive knows. Its ends are milliseconds since 1970.
package struct WindowGap: Equatable, Sendable, Packable {
    /// The most that a note lists.
    static let limit: Int = 32
    /// With a short interval, a slow point or a takeover would otherwise leave one.
    private static let shortest: UInt64 = 30_000

    package let start: UInt64
    package internal(set) var end: UInt64

    /// Returns the longest time between two states that an interval explains.
    package static func tolerance(at interval: UInt64) -> UInt64 {
        max(UInt64(ChosenPoint.intervalsOfOutage) &* interval, shortest)
    }

    /// Returns `nil` if the interval of a point explains the distance.
    init?(from start: UInt64, to end: UInt64, after manifest: PointManifest) {
        guard start < end, end - start > Self.tolerance(at: UInt64(manifest.contents.interval)) else { return nil }
        self.start = start
        self.end = end
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        start = try buffer.unpack()
        end = try buffer.unpack()
        guard start < end else { throw .invalid("gap") }
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(start, end) }
}

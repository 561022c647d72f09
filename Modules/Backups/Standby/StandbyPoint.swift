import Causality
import ClusterArchive
import StateMachines
import TableItems

/// A point of the archive, as a standby knows it.
package struct StandbyPoint: Equatable, Sendable {
    /// What only a record of format 2 has.
    package struct Details: Equatable, Sendable {
        /// The place among the standby's points. It is the number, until a place that has gone back repeats numbers.
        var rank: Int
        /// The checksum of the manifest, which covers those of all earlier points.
        var checksum: UInt64?
        /// The milliseconds between the archive's points.
        package var interval: Int?
    }

    package let number: Int
    /// Milliseconds since 1970.
    package let time: UInt64
    package var details: Details

    package init(number: Int, time: UInt64) {
        self.number = number
        self.time = time
        details = Details(rank: number)
    }

    init(_ manifest: PointManifest, after last: StandbyPoint?) {
        number = manifest.point.number
        time = manifest.point.time
        details = Details(
            rank: max(number, (last?.details.rank ?? 0) + 1), checksum: manifest.file.checksum,
            interval: manifest.contents.interval)
    }

    /// Numbers the two ways to a point, so that a load of all parts can overtake the changes for the same point.
    package func pass(loadsAll: Bool) -> Int { 2 * details.rank + (loadsAll ? 1 : 0) }

    package func hasName(_ name: PointName) -> Bool { name.number == number && name.time == time }

    package func describes(_ manifest: PointManifest) -> Bool {
        hasName(manifest.point) && details.checksum ?? manifest.file.checksum == manifest.file.checksum
    }
}

extension StandbyPoint: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(number: buffer.decodeRank(), time: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(number, time) }
}

extension StandbyPoint.Details: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(rank: buffer.decodeRank(), checksum: buffer.unpack(), interval: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(rank, checksum, interval) }
}

extension ByteBuffer {
    fileprivate mutating func decodeRank() throws(DecodingFailure) -> Int {
        let rank: Int = try unpack()
        guard UInt64(rank) < Object.roundLimit / 2 else { throw .invalid("point") }
        return rank
    }
}

import Causality
import PlantedBugs
import StateMachines
import TableItems

/// How far a standby has followed its archive. All times are in milliseconds since 1970.
package struct StandbyRecord: Equatable, Sendable {
    package struct Point: Equatable, Sendable {
        package let number: Int
        package let time: UInt64

        package init(number: Int, time: UInt64) {
            self.number = number
            self.time = time
        }
    }

    private static let format: Int = 1
    private static let placeByteLimit: Int = 4096

    /// The ID of the archive.
    package let archive: UInt64
    /// Where a follower has last read the archive.
    package var place: String
    /// The last point that was applied whole; `nil` if all parts have to be loaded anew.
    package private(set) var reached: Point?
    /// The point that is begun, and not finished.
    package private(set) var applying: Point?
    /// The time until which the source is known to have had the state of ``reached``; 0 before the first.
    package var holdsUntil: UInt64 = 0
    /// When a follower has last reported.
    package var heardAt: UInt64 = 0
    /// Whether the promotion is decided. The record never changes afterwards.
    package var isPromoted: Bool = false
    /// Whether the promotion may leave data that is not that of one point.
    package var acceptsLoss: Bool = false

    package init(archive: UInt64, place: String) {
        self.archive = archive
        self.place = place
    }

    /// The issuer of the dots of plain keys. It is not a node, and differs between archives.
    var actor: ActorID { ActorID(node: NodeID(high: archive, low: 1), epoch: 1) }

    package var hasFirstCopy: Bool { holdsUntil > 0 }

    /// The only pass for which the standby takes writes.
    package var pass: Int? { applying.map { Self.pass(at: $0.number, loadsAll: reached == nil) } }

    /// Numbers the two ways to a point, so that a load of all parts can overtake the changes for the same point.
    static func pass(at point: Int, loadsAll: Bool) -> Int { 2 * point + (loadsAll ? 1 : 0) }

    /// Returns whether a load of all parts of a point would be a step forward.
    func canLoad(_ point: Int) -> Bool {
        point > reached?.number ?? 0 && Self.pass(at: point, loadsAll: true) > pass ?? 0
    }

    /// Why the data is not that of one point, or `nil` if it is.
    package var incompleteness: String? {
        guard hasFirstCopy else {
            return PlantedBug.promotionPrecedesFirstCopy.isPlanted ? nil : "the standby's first copy is not complete"
        }
        guard let applying, !PlantedBug.promotionSplitsPoint.isPlanted else { return nil }
        return "the standby has only a part of point \(applying.number)"
    }

    /// Begins to apply a point. If another one is unfinished, all parts have to be loaded anew in any case.
    package mutating func begin(_ point: Point, anew: Bool = false) {
        if anew || (applying != nil && applying != point) { reached = nil }
        applying = point
    }

    /// Notes that all writes for the point in progress have succeeded.
    package mutating func finish() {
        guard let point = applying else { return }
        reached = point
        applying = nil
        holdsUntil = point.time
    }

    /// Returns why this record must not replace another one, or `nil` if it may.
    func objection(toReplacing stored: StandbyRecord?) -> String? {
        var old = stored ?? StandbyRecord(archive: archive, place: place)
        guard old.archive == archive else { return "the standby follows another archive" }
        guard !old.isPromoted else { return "the standby was promoted" }
        if isPromoted, !acceptsLoss, let incompleteness { return incompleteness }
        if let applying, applying != old.applying, let last = old.applying ?? old.reached,
            applying.number <= last.number
        {
            return "the standby cannot go back to point \(applying.number)"
        }
        if let applying { old.begin(applying, anew: reached == nil) } else { old.finish() }
        return old.reached == reached ? nil : "a point is reached only by a swap after the one that has begun it"
    }
}

extension StandbyRecord: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard try Int(decoding: &buffer) == Self.format else { throw .invalid("format") }
        archive = try buffer.unpack()
        place = try buffer.decodePrefixedString(limit: Self.placeByteLimit, "place")
        reached = try Point?(decoding: &buffer)
        applying = try Point?(decoding: &buffer)
        holdsUntil = try buffer.unpack()
        heardAt = try buffer.unpack()
        isPromoted = try buffer.unpack()
        acceptsLoss = try buffer.unpack()
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.pack(Self.format, archive, place, reached, applying, holdsUntil, heardAt, isPromoted, acceptsLoss)
    }
}

extension StandbyRecord.Point: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(number: buffer.unpack(), time: buffer.unpack())
        guard UInt64(number) < Object.roundLimit / 2 else { throw .invalid("point") }
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(number, time) }
}

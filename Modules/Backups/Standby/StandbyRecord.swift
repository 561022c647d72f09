import Causality
import ClusterArchive
import PlantedBugs
import StateMachines
import TableItems

/// How far a standby has followed its archive. All times are in milliseconds since 1970.
package struct StandbyRecord: Equatable, Sendable {
    package typealias Point = StandbyPoint

    /// What format 2 adds.
    private struct Details: ArchiveRecord {
        let points: [Point.Details]
        let trouble: String?
        let streams: [String]
        let lackedSites: [String]

        init(of record: StandbyRecord) {
            points = [record.reached, record.applying].compactMap { $0?.details }
            trouble = record.trouble
            streams = record.streams
            lackedSites = record.lackedSites
        }

        init(fields: inout ByteBuffer) throws(DecodingFailure) {
            points = try fields.unpack()
            trouble = try fields.unpack()
            streams = try fields.unpack()
            lackedSites = fields.readableBytes > 0 ? try fields.unpack() : []
        }

        func encode(fields: inout ByteBuffer) {
            fields.pack(points, trouble, streams)
            if !lackedSites.isEmpty { fields.pack(lackedSites) }
        }
    }

    /// The most Unicode scalars of ``trouble``.
    package static let troubleLimit: Int = 1000
    /// The most names in ``streams``.
    package static let streamLimit: Int = 20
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
    /// Why a follower's attempts keep failing.
    package var trouble: String?
    /// The first tables of the last point that have a stream at the source.
    package var streams: [String] = []
    /// The sites of the source whose local writes the last point may lack.
    package var lackedSites: [String] = []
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
    package var pass: Int? { applying?.pass(loadsAll: reached == nil) }

    /// The last point of which the standby may have anything.
    var last: Point? { applying ?? reached }

    /// The record without what only format 2 has; `nil` if a rank needs that.
    package var inFirstFormat: StandbyRecord? {
        guard [reached, applying].allSatisfy({ $0?.details.rank == $0?.number }) else { return nil }
        var plain = self
        plain.reached = reached.map { Point(number: $0.number, time: $0.time) }
        plain.applying = applying.map { Point(number: $0.number, time: $0.time) }
        plain.trouble = nil
        plain.streams = []
        plain.lackedSites = []
        return plain
    }

    /// Returns whether a load of all parts of a point would be a step forward. Only times say so across histories.
    package func canLoad(_ point: PointName) -> Bool {
        guard let last else { return true }
        return point.time > last.time || applying?.hasName(point) == true && reached != nil
    }

    /// Returns a point as the next one of this standby.
    package func point(for manifest: PointManifest) -> Point {
        if let applying, applying.describes(manifest) { return applying }
        return Point(manifest, after: last)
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
        trouble = nil
    }

    /// Returns why this record must not replace another one, or `nil` if it may.
    func objection(toReplacing stored: StandbyRecord?) -> String? {
        var old = stored ?? StandbyRecord(archive: archive, place: place)
        guard old.archive == archive else { return "the standby follows another archive" }
        guard !old.isPromoted else { return "the standby was promoted" }
        if isPromoted, !acceptsLoss, let incompleteness { return incompleteness }
        if let applying, applying != old.applying, let last = old.last, applying.details.rank <= last.details.rank {
            return "the standby cannot go back to point \(applying.number)"
        }
        if let applying { old.begin(applying, anew: reached == nil) } else { old.finish() }
        return old.reached == reached ? nil : "a point is reached only by a swap after the one that has begun it"
    }
}

extension StandbyRecord: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let format: Int = try buffer.unpack()
        guard format == 1 || format == 2 else { throw .invalid("format") }
        archive = try buffer.unpack()
        place = try buffer.decodePrefixedString(limit: Self.placeByteLimit, "place")
        reached = try Point?(decoding: &buffer)
        applying = try Point?(decoding: &buffer)
        holdsUntil = try buffer.unpack()
        heardAt = try buffer.unpack()
        isPromoted = try buffer.unpack()
        acceptsLoss = try buffer.unpack()
        guard format == 2 else { return }
        let details: Details = try buffer.unpack()
        if let first = details.points.first { reached?.details = first }
        if let last = details.points.last { applying?.details = last }
        trouble = details.trouble
        streams = details.streams
        lackedSites = details.lackedSites
        guard Details(of: self) == details, self != inFirstFormat, streams.count <= Self.streamLimit,
            trouble?.utf8.count ?? 0 <= 4 * Self.troubleLimit
        else { throw .invalid("details") }
    }

    package func encode(into buffer: inout ByteBuffer) {
        let format = self == inFirstFormat ? 1 : 2
        buffer.pack(format, archive, place, reached, applying, holdsUntil, heardAt, isPromoted, acceptsLoss)
        if format == 2 { buffer.pack(Details(of: self)) }
    }
}

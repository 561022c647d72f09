import StateMachines
import TableItems

/// The description of a point, with the file that it was read from. A ``PointDraft`` makes one.
package struct PointManifest: Equatable, Sendable {
    package struct Contents: ArchiveRecord {
        /// The checksum of the previous point's manifest; 0 in the first.
        var parentChecksum: UInt64 = 0
        /// The last time at which the cluster was seen to have the state of the previous point.
        var parentHeldUntil: UInt64 = 0
        /// The milliseconds that the archiver meant to leave between points.
        package internal(set) var interval: Int = 0
        /// If so, the tables are those of the previous point, and none of them is readable.
        package internal(set) var isCatalogueUnreadable: Bool = false
        /// The time of the point at which the last round of bases began.
        package internal(set) var roundTime: UInt64 = 0
        /// What the points after that one cost a restore, in stored bytes. It is 0 until one of them has changes.
        package internal(set) var changeWeight: Int = 0
        /// The parts, in the order of their IDs.
        package internal(set) var parts: [ArchivedPart] = []
        package internal(set) var files: [DataFile] = []
        /// The sites whose local writes the plain keys may lack, sorted. They are stored only if there are any.
        package internal(set) var lackedSites: [String] = []

        var isWhole: Bool { !isCatalogueUnreadable && parts.allSatisfy(\.isRestorable) }

        init() {}

        package init(fields: inout ByteBuffer) throws(DecodingFailure) {
            parentChecksum = try fields.unpack()
            parentHeldUntil = try fields.unpack()
            interval = try fields.unpack()
            isCatalogueUnreadable = try fields.unpack()
            roundTime = try fields.unpack()
            changeWeight = try fields.unpack()
            parts = try fields.unpack()
            files = try fields.unpack()
            if fields.readableBytes > 0 { lackedSites = try fields.unpack() }
        }

        package func encode(fields: inout ByteBuffer) {
            fields.pack(parentChecksum, parentHeldUntil, interval, isCatalogueUnreadable, roundTime, changeWeight)
            fields.pack(parts, files)
            if !lackedSites.isEmpty { fields.pack(lackedSites) }
        }
    }

    package let point: PointName
    package let contents: Contents
    package let file: ArchiveFile

    package init(_ file: ArchiveFile, codec: ArchiveCodec) throws(ArchiveFailure) {
        let contents = try codec.decode(file, by: Contents.init(packed:))
        guard let point = PointName(fileName: file.name), point.isWhole == contents.isWhole,
            contents.files.allSatisfy({ $0.point == point.number }),
            contents.parts.allSatisfy({ $0.isValid(at: point.number) }),
            zip(contents.parts, contents.parts.dropFirst()).allSatisfy({ $0.id < $1.id })
        else { throw .damagedFile(file.name, .invalid("manifest")) }
        self.point = point
        self.contents = contents
        self.file = file
    }

    package var parts: [ArchivedPart] { contents.parts }

    package subscript(id: PartID) -> ArchivedPart? {
        parts[parts.partitionPoint { $0.id >= id }...].first.flatMap { $0.id == id ? $0 : nil }
    }

    /// The first point whose files this one or any later one can need.
    package var firstNeededPoint: Int {
        parts.compactMap { ($0.base ?? $0.nextBase)?.firstPoint }.min() ?? point.number
    }

    func follows(_ parent: PointManifest) -> Bool { contents.parentChecksum == parent.file.checksum }
}

extension Array {
    /// Returns the index of the first element that passes a test which all later ones pass too, or the end.
    func partitionPoint(_ isBehind: (Element) -> Bool) -> Int {
        var range = indices
        while !range.isEmpty {
            let middle = range.lowerBound + range.count / 2
            range = isBehind(self[middle]) ? range.lowerBound..<middle : middle + 1..<range.upperBound
        }
        return range.lowerBound
    }
}

import StateMachines
import TableItems

/// The next manifest, while its point is being written. It begins with the parts of its parent, all of them readable.
package struct PointDraft: Sendable {
    package let number: Int
    /// The sites whose local writes the point may lack.
    package var lackedSites: [String] = []
    private let parent: PointManifest?
    private var parts: [PartID: ArchivedPart] = [:]
    private var completedBases: Set<PartID> = []
    private var beginsRound: Bool
    private var isCatalogueUnreadable: Bool = false

    package init(after parent: PointManifest?) {
        self.parent = parent
        number = (parent?.point.number ?? 0) + 1
        beginsRound = parent == nil
        for var part in parent?.parts ?? [] {
            part.coverage = .complete
            parts[part.id] = part
        }
    }

    package var partIDs: [PartID] { parts.keys.sorted() }

    package subscript(id: PartID) -> ArchivedPart? { parts[id] }

    /// Updates a part's definition, or adds the part and begins its first base.
    package mutating func define(
        _ id: PartID, name: String = "", definition: ByteBuffer = ByteBuffer(), hasStream: Bool = false
    ) {
        var part = parts[id] ?? ArchivedPart(id, at: number)
        part.name = name
        part.definition = definition
        part.hasStream = hasStream
        parts[id] = part
    }

    package mutating func remove(_ id: PartID) { parts[id] = nil }

    /// Records that changes of a part were missed, and begins a new base. Discard what the writer has of the part.
    package mutating func markBroken(_ id: PartID) {
        parts[id]?.unbrokenSince = number
        parts[id]?.base = nil
        parts[id]?.nextBase = PartBase(at: number)
        completedBases.remove(id)
    }

    /// Records that a part cannot be read now. Its blocks of this point do not count, and its base does not advance.
    package mutating func markUnreadable(_ id: PartID) { parts[id]?.coverage = .unreadable }

    /// Records that this point has only the first changes of a part. Its blocks count for later points.
    package mutating func markBehind(_ id: PartID) { parts[id]?.coverage = .behind }

    package mutating func markCatalogueUnreadable() {
        isCatalogueUnreadable = true
        for case .table(let id) in partIDs { markUnreadable(.table(id)) }
    }

    /// Begins a base of each part that has none in progress.
    package mutating func beginRound() {
        beginsRound = true
        for id in partIDs where parts[id]?.nextBase == nil { parts[id]?.nextBase = PartBase(at: number) }
    }

    /// Records where the base in progress goes on after the slices of this point; `nil` if they complete it.
    package mutating func advanceBase(of id: PartID, to cursor: ByteBuffer?) {
        parts[id]?.nextBase?.cursor = cursor
        if cursor == nil { completedBases.insert(id) }
    }

    /// Returns the manifest.
    ///
    /// - Parameters:
    ///   - time: The point's time. It is raised if it is not after the parent's.
    ///   - parentHeldUntil: The last time at which nothing had changed since the parent, or 0.
    ///   - interval: The intended time between points, by which a reader recognizes an outage.
    ///   - minimumWeight: The least that a point with changes adds to their weight.
    ///   - files: What the ``PointWriter`` has returned.
    ///   - codec: The archive's codec.
    package func manifest(
        at time: UInt64, parentHeldUntil: UInt64, interval: Duration, minimumWeight: Int, files: [DataFile],
        codec: ArchiveCodec
    ) throws(ArchiveFailure) -> PointManifest {
        let time = max(time, parent.map { $0.point.time + 1 } ?? 0)
        var contents = PointManifest.Contents()
        contents.parentChecksum = parent?.file.checksum ?? 0
        contents.parentHeldUntil = parentHeldUntil
        contents.interval = Int(interval.nanoseconds / 1_000_000)
        contents.isCatalogueUnreadable = isCatalogueUnreadable
        contents.lackedSites = lackedSites
        contents.files = files.compactMap { $0.keeping { parts[$0.part]?.isReadable == true } }
        let blocks = contents.files.flatMap(\.blocks)
        let byPart = Dictionary(grouping: blocks, by: \.part)
        contents.parts = parts.values.sorted { $0.id < $1.id }.map { finished($0, blocks: byPart[$0.id] ?? []) }
        contents.roundTime = time
        if let parent, !beginsRound {
            let changes = blocks.reduce(0) { $0 + ($1.kind == .changes ? $1.storedBytes : 0) }
            // A restore reads the manifest too, which is about as large as the last. Slices weigh nothing, or a round
            // would cause the next.
            let weight = changes == 0 ? 0 : max(minimumWeight, changes + parent.file.bytes.readableBytes)
            contents.roundTime = parent.contents.roundTime
            contents.changeWeight = parent.contents.changeWeight + weight
        }
        let point = PointName(number: number, time: time, isWhole: contents.isWhole)
        return try PointManifest(codec.file(point.fileName, with: contents.packed), codec: codec)
    }

    private func finished(_ draft: ArchivedPart, blocks: [BlockEntry]) -> ArchivedPart {
        var part = draft
        guard part.isReadable else {
            part.nextBase = part.nextBase?.firstPoint == number ? PartBase(at: number) : parent?[part.id]?.nextBase
            return part
        }
        for block in blocks where block.kind == .changes {
            part.base?.count(changes: block)
            part.nextBase?.count(changes: block)
        }
        if var base = part.nextBase {
            base.lastPoint = number
            for slice in blocks where slice.kind == .slice {
                base.rowCount += slice.rowCount
                base.rowBytes += slice.rowBytes
                base.storedBytes += slice.storedBytes
            }
            part.nextBase = completedBases.contains(part.id) ? nil : base
            if part.nextBase == nil { part.base = base }
        }
        if part.isRestorable {
            part.firstRestorablePoint = part.firstRestorablePoint ?? number
            part.lastRestorablePoint = number
        }
        return part
    }
}

import ClusterArchive
import GroupSnapshots
import IdealComponents
import StateMachines
import TableEngine
import TableItems

/// Writes the states of a primary as the points of an archive, each in no time, and remembers them.
final class ModelArchive {
    /// What happens to a part at a point.
    struct Course {
        var isBroken: Bool = false
        var isReadable: Bool = true
        /// The most rows by which its base advances.
        var sliceRows: Int = .max
    }

    /// The files at some time.
    struct Copy {
        fileprivate let files: [String: ByteBuffer]
        fileprivate let newest: PointManifest?
        fileprivate let latestWhole: PointManifest?
        fileprivate let oldest: PointManifest?
    }

    /// It covers the time by which the primary's clock is behind, so that the standby's lag counts as usual.
    private static let interval: Duration = .seconds(3600)

    let store: MemoryBucket.Store = MemoryBucket.Store()
    /// The data by the time of its point. Never iterated.
    private(set) var states: [UInt64: SiteData] = [:]
    private(set) var latestWhole: PointManifest?
    private let scheduler: IdealScheduler = IdealScheduler()
    private let codec: ArchiveCodec
    private var newest: PointManifest?
    private var oldest: PointManifest?
    /// The rows of each part when it was last readable. Never iterated.
    private var archived: [PartID: SiteData.Rows] = [:]

    init() throws {
        let label = try ArchiveLabel(id: 0xa1, clusterID: 0xc1, clusterName: "primary", cipher: nil)
        codec = try label.codec(with: nil)
        put(try label.file())
    }

    var copy: Copy { Copy(files: store.files, newest: newest, latestWhole: latestWhole, oldest: oldest) }

    /// Puts a copy in the place. The next point breaks all parts, as after an adoption.
    func goBack(to copy: Copy) {
        (store.files, newest, latestWhole, oldest) = (copy.files, copy.newest, copy.latestWhole, copy.oldest)
        archived = [:]
    }

    /// Adds a point. If it `retires`, it deletes all that the latest whole point does not need.
    func add(_ data: SiteData, beginsRound: Bool, retires: Bool, course: (PartID) -> Course) throws -> PointName {
        var draft = PointDraft(after: newest)
        let bucket = MemoryBucket(store, scheduler: scheduler)
        let writer = PointWriter(point: draft.number, bucket: bucket, codec: codec, scheduler: scheduler, limits: .tiny)
        let parts = data.parts
        for id in draft.partIDs where parts[id] == nil { draft.remove(id) }
        if beginsRound { draft.beginRound() }
        for (id, rows) in parts.sorted(by: { $0.key < $1.key }) {
            let table = data.tables.values.map(\.definition).first { .table($0.schema.id) == id }
            draft.define(id, name: table?.schema.name ?? "", definition: table?.packed ?? ByteBuffer())
            try copy(rows, of: id, on: course(id), into: &draft, with: writer)
        }
        let manifest = try draft.manifest(
            at: UInt64(SiteData.present + states.count + 1) * 1000, parentHeldUntil: 0, interval: Self.interval,
            minimumWeight: 0, files: scheduler.result(of: writer.finish).get(), codec: codec)
        put(manifest.file)
        newest = manifest
        states[manifest.point.time] = data
        if manifest.point.isWhole { latestWhole = manifest }
        if retires { oldest = latestWhole }
        try addNote(after: manifest.point)
        return manifest.point
    }

    private func copy(
        _ rows: SiteData.Rows, of id: PartID, on course: Course, into draft: inout PointDraft, with writer: PointWriter
    ) throws {
        func write(_ keys: some Sequence<ByteBuffer>, as kind: BlockKind) throws {
            let batch = keys.sorted { $0.precedes($1) }.map { ChangedRow(key: $0, value: rows[$0]) }
            try scheduler.result { writer.add(batch, as: kind, of: id, then: $0) }.get()
        }
        guard course.isReadable else { return draft.markUnreadable(id) }
        if let old = archived.updateValue(rows, forKey: id), !course.isBroken {
            try write(Set(old.keys).union(rows.keys).filter { old[$0] != rows[$0] }, as: .changes)
        } else {
            draft.markBroken(id)
        }
        guard let base = draft[id]?.nextBase else { return }
        let rest = rows.keys.filter { !$0.precedes(base.cursor ?? ByteBuffer()) }.sorted { $0.precedes($1) }
        try write(rest.prefix(course.sliceRows), as: .slice)
        draft.advanceBase(of: id, to: rest.dropFirst(course.sliceRows).first)
    }

    private func addNote(after point: PointName) throws {
        var note = ArchiveNote(serial: point.number, newest: point, heldUntil: point.time)
        note.oldestPoint = oldest?.point.number ?? 1
        note.firstKeptPoint = oldest?.firstNeededPoint ?? 1
        store.files = store.files.filter { name, _ in
            !name.hasPrefix(ArchiveNames.notes) && ArchiveNames.number(in: name).map(note.keeps) ?? true
        }
        put(try note.file(codec: codec))
    }

    private func put(_ file: ArchiveFile) { store.files[file.name] = file.bytes }
}

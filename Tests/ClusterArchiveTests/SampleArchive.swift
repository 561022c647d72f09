import GroupSnapshots
import Hashing
import IdealComponents
import StateMachines

@testable import ClusterArchive

/// A stand-in for a cipher. It hides text from a search, and notices another key or context.
struct MarkingCipher: Cipher {
    var key: UInt8 = 0x5a

    func seal(_ bytes: ByteBuffer, context: ByteBuffer) -> ByteBuffer {
        var sealed = ByteBuffer(integer: Checksum.of(context, seed: UInt64(key)))
        sealed.writeBytes(bytes.readableBytesView.map { $0 ^ key })
        return sealed
    }

    func open(_ sealed: ByteBuffer, context: ByteBuffer) -> ByteBuffer? {
        var rest = sealed
        guard rest.readInteger(as: UInt64.self) == Checksum.of(context, seed: UInt64(key)) else { return nil }
        return ByteBuffer(bytes: rest.readableBytesView.map { $0 ^ key })
    }
}

/// An archive in memory, with blocking calls to write and read it. Points are ten seconds apart.
final class SampleArchive {
    typealias Write = (part: PartID, kind: BlockKind, rows: [ChangedRow])

    let scheduler: IdealScheduler
    let bucket: MemoryBucket
    let scratch: MemoryBucket
    let codec: ArchiveCodec
    var limits: ArchiveFileLimits = .tiny
    var time: UInt64 = 0
    private(set) var manifests: [PointManifest] = []
    private var serial: Int = 0

    init(seed: UInt64 = 1, id: UInt64 = 0xa1, cipher: (any Cipher)? = nil) throws {
        scheduler = IdealScheduler(seed: seed)
        bucket = MemoryBucket(scheduler: scheduler)
        scratch = MemoryBucket(scheduler: scheduler)
        let label = try ArchiveLabel(id: id, clusterID: 0xc1, clusterName: "shop", cipher: cipher)
        codec = try label.codec(with: cipher)
        put(try label.file())
    }

    var files: [String: ByteBuffer] {
        get { bucket.store.files }
        set { bucket.store.files = newValue }
    }

    /// Puts a copy of the files back, with the points that it has.
    func goBack(to copy: [String: ByteBuffer]) {
        files = copy
        manifests.removeAll { copy[$0.file.name] == nil }
    }

    func put(_ file: ArchiveFile) { files[file.name] = file.bytes }

    func wait<Value>(_ job: (@escaping ArchiveCompletion<Value>) -> Void) throws(ArchiveFailure) -> Value {
        try scheduler.result(of: job).get()
    }

    func writer() -> PointWriter {
        PointWriter(point: manifests.count + 1, bucket: bucket, codec: codec, scheduler: scheduler, limits: limits)
    }

    func addPoint(parentHeldUntil: UInt64 = 0, _ edit: (inout PointDraft, inout [Write]) -> Void) throws {
        var draft = PointDraft(after: manifests.last)
        var writes: [Write] = []
        edit(&draft, &writes)
        let writer = writer()
        for write in writes { try wait { writer.add(write.rows, as: write.kind, of: write.part, then: $0) } }
        time += 10_000
        let manifest = try draft.manifest(
            at: time, parentHeldUntil: parentHeldUntil, interval: .seconds(10), minimumWeight: 1000,
            files: wait(writer.finish), codec: codec)
        manifests.append(manifest)
        put(manifest.file)
    }

    /// Adds a point with a complete base of the plain keys and of the table `orders`.
    func addBases(_ rows: [ChangedRow] = [ChangedRow("a", "1")]) throws {
        try addPoint { draft, writes in
            draft.beginRound()
            for id in [PartID.keys, .table(7)] {
                draft.define(id, name: id == .keys ? "" : "orders")
                draft.advanceBase(of: id, to: nil)
                writes.append((id, .slice, rows))
            }
        }
    }

    func addChanges(_ rows: [ChangedRow] = [ChangedRow("a", "2")]) throws {
        try addPoint { _, writes in writes = [(.keys, .changes, rows), (.table(7), .changes, rows)] }
    }

    /// Writes a note, and deletes what it retires.
    func addNote(oldest: Int = 1, backupAt point: Int? = nil) throws {
        serial += 1
        var note = ArchiveNote(serial: serial, newest: manifests[manifests.count - 1].point, heldUntil: time)
        note.oldestPoint = oldest
        note.firstKeptPoint = manifests[oldest - 1].firstNeededPoint
        if let point {
            let first = manifests[point - 1].firstNeededPoint
            note.backups = [
                NamedBackup(
                    id: 9, name: "b", tableID: 7, tableName: "orders", time: 1, point: point, firstNeededPoint: first)
            ]
        }
        files = files.filter { !$0.key.hasPrefix("notes") && ArchiveNames.number(in: $0.key).map(note.keeps) ?? true }
        put(try note.file(codec: codec))
    }

    func open() throws(ArchiveFailure) -> ArchiveReader { try open(with: codec.cipher) }

    func open(with cipher: (any Cipher)?) throws(ArchiveFailure) -> ArchiveReader {
        try wait { ArchiveReader.open(bucket, cipher: cipher, scheduler: scheduler, limits: limits, then: $0) }
    }

    func choose(_ scope: PointScope = .everything, at time: UInt64? = nil) throws -> ChosenPoint {
        let archive = try open()
        return try wait { ChosenPoint.choose(for: scope, at: time, in: archive, then: $0) }
    }

    func verify() throws -> ArchiveVerdict { try wait(ArchiveVerification(of: open()).run) }

    func read(_ selections: [PartSelection], at point: Int, in opened: ArchiveReader? = nil) throws -> [[ChangedRow]] {
        let archive = try opened ?? open()
        let reader = PointReader(try wait { archive.manifest(of: point, then: $0) }, in: archive, scratch: scratch)
        defer { scheduler.result { done in reader.close { done(()) } } }
        return try wait { reader.prepare(selections, then: $0) }.map(rows)
    }

    func rows(of reader: PartReader) throws -> [ChangedRow] {
        var rows: [ChangedRow] = []
        while case let batch = try wait(reader.read), !batch.isEmpty { rows += batch }
        return rows
    }
}

extension ChangedRow {
    init(_ key: String, _ value: String?) {
        self.init(key: ByteBuffer(string: key), value: value.map { ByteBuffer(string: $0) })
    }

    static func sorted(_ map: [String: String]) -> [ChangedRow] { map.keys.sorted().map { ChangedRow($0, map[$0]) } }

    static func numbered(_ count: Int) -> [ChangedRow] { (0..<count).map { ChangedRow("\(1000 + $0)", "secret") } }
}

func archiveFailure<Value>(of body: () throws -> Value) -> ArchiveFailure? {
    guard case .failure(let error) = Result(catching: body) else { return nil }
    return error as? ArchiveFailure
}

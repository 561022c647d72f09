import Causality
import ClusterArchive
import FoundationEssentials
import GroupSnapshots
import IdealComponents
import StateMachines

/// An archive of the cluster with the ID 1 in a temporary folder. Point n has the time of n minutes after 1970.
final class ArchiveFolder {
    let path: String = FileManager.default.temporaryDirectory.path() + "/toystore-test-\(UUID().uuidString)"
    private let scheduler: IdealScheduler = IdealScheduler()
    private let codec: ArchiveCodec
    private var parent: PointManifest?

    init() throws {
        let label = try ArchiveLabel(id: 9, clusterID: 1, clusterName: "shop", cipher: nil)
        codec = try label.codec(with: nil)
        let file = try label.file()
        try put(file.bytes, as: file.name)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    /// Adds a point at which some keys have changed. The first has the empty tables `orders` and `users`.
    func addPoint(
        _ keys: KeyValuePairs<String, String?> = [:], of part: PartID = .keys, expiry: UInt64 = 0,
        edit: (inout PointDraft) -> Void = { _ in }
    ) throws {
        var draft = PointDraft(after: parent)
        let parts: [(PartID, String)] = [(.tokens, ""), (.keys, ""), (.table(1), "orders"), (.table(2), "users")]
        for (id, name) in parts where parent == nil {
            draft.define(id, name: name)
            draft.advanceBase(of: id, to: nil)
        }
        edit(&draft)
        let rows = keys.map { key, value in
            ChangedRow(key: ByteBuffer(string: key), value: value.map { Self.object($0, expiry: expiry) })
        }
        let bucket = MemoryBucket(scheduler: scheduler)
        let writer = PointWriter(
            point: draft.number, bucket: bucket, codec: codec, scheduler: scheduler, limits: ArchiveFileLimits())
        try scheduler.result { writer.add(rows, as: parent == nil ? .slice : .changes, of: part, then: $0) }.get()
        let manifest = try draft.manifest(
            at: UInt64(draft.number) * 60_000, parentHeldUntil: 0, interval: .seconds(60), minimumWeight: 0,
            files: scheduler.result(of: writer.finish).get(), codec: codec)
        let note = ArchiveNote(serial: draft.number, newest: manifest.point, heldUntil: manifest.point.time)
        for (name, bytes) in bucket.store.files { try put(bytes, as: name) }
        for file in [manifest.file, try note.file(codec: codec)] { try put(file.bytes, as: file.name) }
        parent = manifest
    }

    func removeData(of point: Int) throws {
        for name in try FileManager.default.contentsOfDirectory(atPath: path + "/data")
        where ArchiveNames.number(in: "data/" + name) == point {
            try FileManager.default.removeItem(atPath: path + "/data/" + name)
        }
    }

    func put(_ bytes: ByteBuffer, as name: String) throws {
        let file = URL(filePath: path + "/" + name)
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(bytes.readableBytesView).write(to: file)
    }

    private static func object(_ value: String, expiry: UInt64) -> ByteBuffer {
        var object = Object()
        object.write(
            .value(ByteBuffer(string: value), contentType: ""), expiry: expiry,
            timestamp: HybridTimestamp(milliseconds: 1),
            seeing: .seen(CausalContext()), as: ActorID(node: NodeID(high: 5, low: 5), epoch: 1))
        var bytes = ByteBuffer()
        object.encode(into: &bytes)
        return bytes
    }
}

import Causality
import Hashing
import NodeControl
import ReplicaSync
import Ring
import StateMachines
import VirtualDisk

@testable import ClusterBackup
@testable import Storage

extension FuzzTarget {
    /// The values of stored records, and the contents of the identity file and the membership file.
    static func records() -> FuzzTarget {
        let promise: Object = Object(promising: Ballot(generation: .first, round: 1, bootID: 2, attempt: 3))
        let objects: [Object] = MessageGenerator.samples { $0.object() } + [promise]
        let identity: NodeIdentity = NodeIdentity(
            node: NodeID(high: 1, low: 2), cluster: "toys", partitions: 64, replicas: 3, clusterID: 7, hash: .md5)
        let memberships: [Membership] = MessageGenerator.samples(8) { $0.exchange().membership }
        return FuzzTarget(oneOf: [
            FuzzTarget(seeds: objects.map { ObjectRecord(epoch: 1, object: $0).encoded() }) { input in
                var (whole, start): (ByteBuffer, ByteBuffer) = (input, input)
                let context: CausalContext? = try? ObjectRecord.context(decoding: &start)
                guard let record = try? ObjectRecord(decoding: &whole) else { return }
                require(record.encoded() == input, "\(record) has two encodings")
                require(context == record.object.context, "the two decoders disagree about the context of \(record)")
                _ = (record.state, ObjectStore.shrunk(input, in: .objects, endedBy: .max))
                var merged: Object = objects[1]
                merged.merge(record.object)
                var bytes: ByteBuffer = encoded(merged.encode)
                require((try? Object(decoding: &bytes)) == merged, "\(merged) does not survive encoding")
            },
            FuzzTarget([identity], isUnique: true, decode: NodeIdentity.init, encode: { $0.encode(into: &$1) }),
            FuzzTarget(
                memberships, isUnique: false, decode: { try Membership(decoding: &$0) },
                encode: { $0.encode(into: &$1) }),
        ])
    }

    /// The manifest and the checkpoint of a store, on which an engine then starts.
    static func manifests() throws -> FuzzTarget {
        let files: [String: ByteBuffer] = try SampleStore().files
        return FuzzTarget(
            oneOf: files.sorted { $0.key < $1.key }.filter { $0.key != SampleStore.segmentName }.map { name, bytes in
                FuzzTarget(seeds: [bytes]) { input in
                    var changed: [String: ByteBuffer] = files
                    changed[name] =
                        FileName.isCheckpoint(name) ? input.withCheckpointChecksums() : input.withFinalChecksum()
                    // A start reads a segment whole, and fills up one that is shorter than the manifest says.
                    var bytes: ByteBuffer = changed[FileName.manifest] ?? ByteBuffer()
                    if let manifest = try? Manifest(decoding: &bytes) {
                        let ends: [UInt64] = manifest.segments.map(\.end) + [manifest.checkpoint?.offset ?? 0]
                        guard ends.allSatisfy({ $0 <= 1 << 20 }) else { return }
                    }
                    SampleStore.use(changed)
                }
            })
    }

    /// A segment, with valid checksums and as it is. An engine replays it, and a backup checks it.
    static func segments() throws -> FuzzTarget {
        let store: SampleStore = try SampleStore()
        let seeds: [ByteBuffer] = [store.files[SampleStore.segmentName] ?? ByteBuffer()]
        require(seeds[0].withSegmentChecksums() == seeds[0], "the harness computes other checksums than the engine")
        @Sendable func use(_ segment: ByteBuffer) {
            var check: SegmentCheck = SegmentCheck(of: store.segments[0])
            for piece in segment.pieces(of: 200) { check.append(piece) }
            var extractor = SegmentExtractor(of: store.segments[0])
            if let extract = extractor.append(segment), extract.readableBytes > 0 {
                check = SegmentCheck(of: SealedSegment(extractOf: store.segments[0], byteCount: extract.readableBytes))
                check.append(extract)
                require(check.isIntact, "the extract of intact batches is damaged")
            }
            SampleStore.use([SampleStore.segmentName: segment])
        }
        return FuzzTarget(oneOf: [
            FuzzTarget(seeds: seeds) { use($0.withSegmentChecksums()) }, FuzzTarget(seeds: seeds, run: use),
        ])
    }

    /// The manifest and the segments of a backup, which are then read as for a restore, and the messages about backups.
    static func backups() throws -> FuzzTarget {
        let store: SampleStore = try SampleStore()
        let (id, key): (NodeID, ByteBuffer) = (NodeID(high: 1, low: 2), ByteBuffer(string: "key"))
        let member: Member = Member(id: id, name: "a", host: "h", port: 7400, state: .up, holdings: .all(of: 8))
        let cluster: ClusterDescription = ClusterDescription(
            name: "toys", configuration: RingConfiguration(partitions: 8, replicas: 1) ?? .standard,
            membership: Membership([member]), reporter: id, generation: .first, time: 1)
        let file: BackupFile = BackupFile(member: id, segment: store.segments[0], checksum: 0, isIntact: true)
        let manifest: BackupManifest = BackupManifest(
            cluster: cluster, scope: nil,
            members: [.init(id: id, generation: .first, isSound: false, files: [file], hasRegisters: true)])
        let segment: ByteBuffer = store.files[SampleStore.segmentName] ?? ByteBuffer()
        @Sendable func restore(_ manifest: BackupManifest, _ segment: ByteBuffer) -> Int {
            let directory: BackupDirectory = succeeding("writing the backup") {
                let directory: BackupDirectory = try BackupDirectory(at: "b", on: VirtualFileSystem(), creating: true)
                try directory.fileSystem.createFile(directory.path(of: file.segment, at: id)).write([segment], at: 0)
                return directory
            }
            var reader: BackupReader? = try? BackupReader(manifest, in: directory, damaged: [])
            var count: Int = 0
            while let batch = try? reader?.nextBatch() { count += batch.count }
            return count
        }
        require(restore(manifest, segment) > 0, "the sample backup is empty")
        let entries: [TransferEntry] = MessageGenerator.samples(3) { TransferEntry(key: key, object: $0.object()) }
        let operations: [BackupRequest.Operation] = [
            .describe, .snapshot(7, .take), .snapshot(7, .read(segment: 2, offset: 300)),
            .merge(entries, readUnder: .first), .contexts([key]), .quarantine(entries),
        ]
        let responses: [BackupResponse] = [
            .cluster(cluster), .bytes(key), .contexts(entries.map(\.object.context)), .failed("reason"),
            .overLimit([0, 300]),
        ]
        return FuzzTarget(oneOf: [
            FuzzTarget([manifest], isUnique: false, decode: BackupManifest.init, encode: { $0.encode(into: &$1) }) {
                // A large ring takes too long to compute.
                if $0.cluster.configuration.partitions <= 64 { _ = restore($0, segment) }
            },
            FuzzTarget(seeds: [segment]) { _ = restore(manifest, $0.withSegmentChecksums()) },
            FuzzTarget(
                operations.map { BackupRequest($0, to: id) }, isUnique: false, decode: BackupRequest.init,
                encode: { $0.encode(into: &$1) }
            ).withPlainBatches(),
            FuzzTarget(responses, isUnique: false, decode: BackupResponse.init, encode: { $0.encode(into: &$1) }),
        ])
    }
}

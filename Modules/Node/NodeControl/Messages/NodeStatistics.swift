import ClusterMessages
import ReplicaSync
import Ring
import StateMachines

/// The statistics of a node's own data, from which a cluster's status is composed.
///
/// | bytes | field |
/// |---|---|
/// | 3 × varint | keys, bytes, hints pending |
/// | varint | number of transfers, at most 64 |
/// | 16 + 16 | for each: from, to |
/// | 3 × varint | partition, bytes so far, bytes in total |
/// | 1, varint | 1 and the remaining milliseconds, or 0 |
/// | extension | damaged records, a varint |
/// | extension | tombstones, a varint; if it is missing, the keys include them |
/// | extension | bytes per second of the last inbound transfer, a varint |
/// | extension | partitions to receive or to hand over, a varint |
/// | extension | the size of each partition, a varint for each |
/// | extension | the summary of anti-entropy |
/// | extension | the summary of reaping |
/// | extension | read repairs, a varint |
/// | extension | quarantined keys, a varint |
/// | extension | the size of the log, a varint |
/// | extension | the ``LoadSummary`` |
/// | extension | partitions that bulk copies have brought, a varint |
/// | extension | the node's problems: their number, then a kind and a message for each |
/// | extension | keys that were expired early, a varint |
/// | extension | the recent requests for databases and tables, one after the other |
/// | extension | the room for new values, a varint |
/// | extension | for each shared setting, its name with its length, and its value as a varint |
/// | extension | the backlogs of other zones, one after the other |
/// | extension | 1, if the node uses local quorums by default |
package struct NodeStatistics: Hashable, Sendable {
    /// The number of keys with a value on the node's disk, including expired ones.
    package var keys: UInt64
    /// The size of these keys and values in bytes.
    package var bytes: UInt64
    /// The number of hints and strays that the node keeps for other members.
    package var hintsPending: UInt64
    /// The running transfers to and from the node. Only the first ``transferLimit`` are encoded.
    package var transfers: [TransferProgress]
    /// The number of the node's records that are known to be damaged.
    package var damagedRecords: UInt64 = 0
    /// The number of deleted keys on the node's disk.
    package var tombstones: UInt64?
    /// The rate in bytes per second at which the node last received partitions; `nil` if it is not known.
    package var inboundRate: UInt64?
    /// The number of partitions that the node has to receive or, if it is leaving, to hand over. Includes those that
    /// are done, unless it has started again since. Zero if all are done.
    package var partitionsToMove: UInt64 = 0
    /// The approximate number of missing partitions that have arrived, but are not compared with their holders yet.
    package var partitionsCopied: UInt64 = 0
    /// The size in bytes of each partition's records on the node's disk. Empty if they were not requested
    /// (``StatisticsRequest``), and not encoded if they take more than 64 KiB.
    package var partitionSizes: [UInt64] = []
    /// What anti-entropy and the scrub have found; `nil` if it was not requested.
    package var repair: RepairSummary?
    /// The state of reaping. It comes with ``repair``.
    package var reaping: ReapSummary?
    /// The number of stale copies that the node's reads have found and sent a repair for, since it started.
    package var readRepairs: UInt64 = 0
    /// The number of keys in the node's quarantine.
    package var quarantinedKeys: UInt64 = 0
    /// The size of the node's log on disk in bytes; `nil` if it has none.
    package var diskBytes: UInt64?
    /// The requests of the node's clients. The driver adds them.
    package var load: LoadSummary?
    /// The problems that the node has found at itself. The driver adds them.
    package var problems: [HealthProblem]?
    /// The number of keys that the node has deleted before their expiry to make room, since it started.
    package var expiredEarly: UInt64 = 0
    /// The databases and the busiest tables that the node's clients have used recently.
    package var usage: [DataUsage] = []
    /// The free bytes of the node's disk beside its reserve; `nil` without a disk.
    package var freeBytes: UInt64?
    /// The settings that all members should share, by their names.
    package var sharedSettings: [String: UInt64] = [:]
    /// What waits at the node for other zones, sorted by zone. A zone for which nothing waits is left out.
    package var backlogs: [ZoneBacklog] = []
    /// Whether the node runs with `--read local` or `--write local`.
    package var usesLocalQuorums: Bool = false

    /// The maximum number of transfers in a message.
    package static let transferLimit = 64

    /// Creates statistics from their parts.
    package init(keys: UInt64, bytes: UInt64, hintsPending: UInt64, transfers: [TransferProgress] = []) {
        self.keys = keys
        self.bytes = bytes
        self.hintsPending = hintsPending
        self.transfers = transfers
    }

    /// Writes the statistics.
    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeVarint(keys)
        buffer.writeVarint(bytes)
        buffer.writeVarint(hintsPending)
        let listed = transfers.prefix(Self.transferLimit)
        buffer.writeNumber(listed.count)
        for transfer in listed {
            transfer.encode(into: &buffer)
        }
        if damagedRecords > 0 {
            buffer.writeExtension(.damagedRecords) { $0.writeVarint(damagedRecords) }
        }
        if let tombstones {
            buffer.writeExtension(.tombstones) { $0.writeVarint(tombstones) }
        }
        if let inboundRate {
            buffer.writeExtension(.inboundRate) { $0.writeVarint(inboundRate) }
        }
        if partitionsToMove > 0 {
            buffer.writeExtension(.partitionsToMove) { $0.writeVarint(partitionsToMove) }
        }
        if !partitionSizes.isEmpty {
            buffer.writeExtension(.partitionSizes) { field in
                for size in partitionSizes { field.writeVarint(size) }
            }
        }
        if let repair {
            buffer.writeExtension(.repair) { repair.encode(into: &$0) }
        }
        if let reaping {
            buffer.writeExtension(.reaping) { reaping.encode(into: &$0) }
        }
        if readRepairs > 0 {
            buffer.writeExtension(.readRepairs) { $0.writeVarint(readRepairs) }
        }
        if quarantinedKeys > 0 {
            buffer.writeExtension(.quarantinedKeys) { $0.writeVarint(quarantinedKeys) }
        }
        if let diskBytes {
            buffer.writeExtension(.diskBytes) { $0.writeVarint(diskBytes) }
        }
        if let load {
            buffer.writeExtension(.load) { load.encode(into: &$0) }
        }
        if partitionsCopied > 0 {
            buffer.writeExtension(.partitionsCopied) { $0.writeVarint(partitionsCopied) }
        }
        if let problems {
            buffer.writeExtension(.problems) { problems.encode(into: &$0) }
        }
        if expiredEarly > 0 {
            buffer.writeExtension(.expiredEarly) { $0.writeVarint(expiredEarly) }
        }
        if !usage.isEmpty {
            buffer.writeExtension(.usage) { field in
                for entry in usage { entry.encode(into: &field) }
            }
        }
        if let freeBytes {
            buffer.writeExtension(.freeBytes) { $0.writeVarint(freeBytes) }
        }
        if !sharedSettings.isEmpty {
            buffer.writeExtension(.sharedSettings) { field in
                for (name, value) in sharedSettings.sorted(by: { $0.key < $1.key }) {
                    field.writePrefixed(name)
                    field.writeVarint(value)
                }
            }
        }
        if !backlogs.isEmpty {
            buffer.writeExtension(.backlogs) { field in
                for backlog in backlogs { backlog.encode(into: &field) }
            }
        }
        if usesLocalQuorums {
            buffer.writeExtension(.usesLocalQuorums) { $0.writeInteger(UInt8(1)) }
        }
    }

    /// Decodes statistics that fill the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        keys = try buffer.decodeVarint("keys")
        bytes = try buffer.decodeVarint("bytes")
        hintsPending = try buffer.decodeVarint("hints")
        transfers = []
        for _ in 0..<(try buffer.decodeCount(limit: Self.transferLimit, "transfers")) {
            transfers.append(try TransferProgress(decoding: &buffer))
        }
        try buffer.decodeExtensions("statistics") { (tag, field) throws(DecodingFailure) in
            switch tag {
            case .damagedRecords: damagedRecords = try field.decodeVarint("damaged records")
            case .tombstones: tombstones = try field.decodeVarint("tombstones")
            case .inboundRate: inboundRate = try field.decodeVarint("the rate of transfers")
            case .partitionsToMove: partitionsToMove = try field.decodeVarint("partitions to move")
            case .partitionSizes:
                while field.readableBytes > 0 {
                    partitionSizes.append(try field.decodeVarint("the size of a partition"))
                }
            case .repair: repair = try RepairSummary(decoding: &field)
            case .reaping: reaping = try ReapSummary(decoding: &field)
            case .readRepairs: readRepairs = try field.decodeVarint("read repairs")
            case .quarantinedKeys: quarantinedKeys = try field.decodeVarint("quarantined keys")
            case .diskBytes: diskBytes = try field.decodeVarint("the size of the log")
            case .load: load = try LoadSummary(decoding: &field)
            case .partitionsCopied: partitionsCopied = try field.decodeVarint("copied partitions")
            case .problems: problems = try [HealthProblem](decoding: &field)
            case .expiredEarly: expiredEarly = try field.decodeVarint("keys that were expired early")
            case .usage:
                while field.readableBytes > 0 { usage.append(try DataUsage(decoding: &field)) }
            case .freeBytes: freeBytes = try field.decodeVarint("the room on the disk")
            case .sharedSettings:
                var last = ""
                while field.readableBytes > 0 {
                    let name = try field.decodePrefixedString(limit: 64, "the name of a setting")
                    guard exchange(&last, with: name) < name else { throw .invalid("the order of the settings") }
                    sharedSettings[name] = try field.decodeVarint("the value of a setting")
                }
            case .backlogs:
                while field.readableBytes > 0 { backlogs.append(try ZoneBacklog(decoding: &field)) }
            case .usesLocalQuorums: usesLocalQuorums = try field.decodeFlag("whether quorums are local")
            default: break
            }
        }
    }
}

/// The progress of a data transfer between two nodes.
package struct TransferProgress: Hashable, Sendable {
    /// The sender.
    package var from: NodeID
    /// The receiver.
    package var to: NodeID
    /// The partition, or the first one if the transfer has several.
    package var partition: PartitionID
    /// The number of bytes transferred so far.
    package var bytes: UInt64
    /// The total number of bytes, as far as it is known.
    package var bytesTotal: UInt64
    /// The remaining milliseconds at the current rate; `nil` if they are not known yet.
    package var millisecondsLeft: UInt64?

    /// Creates the progress from its parts.
    package init(
        from: NodeID, to: NodeID, partition: PartitionID, bytes: UInt64, bytesTotal: UInt64, millisecondsLeft: UInt64?
    ) {
        self.from = from
        self.to = to
        self.partition = partition
        self.bytes = bytes
        self.bytesTotal = bytesTotal
        self.millisecondsLeft = millisecondsLeft
    }

    fileprivate func encode(into buffer: inout ByteBuffer) {
        buffer.writeNodeID(from)
        buffer.writeNodeID(to)
        buffer.writeVarint(UInt64(partition.index))
        buffer.writeVarint(bytes)
        buffer.writeVarint(bytesTotal)
        buffer.writeInteger(UInt8(millisecondsLeft == nil ? 0 : 1))
        if let millisecondsLeft {
            buffer.writeVarint(millisecondsLeft)
        }
    }

    fileprivate init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        from = try buffer.decodeNodeID("from")
        to = try buffer.decodeNodeID("to")
        partition = try PartitionID(decoding: &buffer)
        bytes = try buffer.decodeVarint("bytes of a transfer")
        bytesTotal = try buffer.decodeVarint("total bytes of a transfer")
        millisecondsLeft = try buffer.decodeFlag("time left") ? try buffer.decodeVarint("time left") : nil
    }
}

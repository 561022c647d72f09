import Causality
import ReplicaSync
import StateMachines
import Storage

/// A request of a backup or a restore to one member. Each may be repeated, and none names a path.
package struct BackupRequest: Equatable, Sendable {
    /// What the member is to do.
    package enum Operation: Equatable, Sendable {
        /// Describe the cluster. Any node answers, whichever member the request names.
        case describe
        /// Work on the snapshot with an ID that the client has drawn.
        case snapshot(UInt64, SnapshotAction)
        /// Merge copies of keys that the member owns. They were read under this generation, or come from another
        /// cluster if it is `nil`.
        case merge([TransferEntry], readUnder: ReapGeneration?)
        /// Return the context of each key.
        case contexts([ByteBuffer])
        /// Add copies to the member's quarantine.
        case quarantine([TransferEntry])
    }

    /// What can be done with a snapshot. Each action restarts its timeout.
    package enum SnapshotAction: Equatable, Sendable {
        /// Take it, in place of an earlier one with the same ID.
        case take
        /// Read ``BackupRequest/chunkByteCount`` bytes of a segment, or the rest of it.
        case read(segment: UInt32, offset: Int)
        /// Only restart the timeout.
        case renew
        /// Remove it.
        case release
    }

    /// The size in bytes of the pieces in which segments are copied.
    package static let chunkByteCount = 256 << 10

    /// The member. Another node at its address rejects the request.
    package var member: NodeID
    /// What the member is to do.
    package var operation: Operation
    /// The ``heldKeys`` on the wire: their entries are the last ones of the merge, and this is their number.
    private var heldCount = 0
    /// Whether the sender can read objects with a register. A member that has some takes a snapshot only then, because
    /// an earlier release would label its files as a backup that earlier releases can restore.
    package var readsRegisters = false
    /// The same for the objects of groups, which an earlier release would restore as keys.
    package var knowsGroups: Bool = false
    /// Whether the sender of a merge has found the owners with the tables balanced. Without it, a member of release 0.8
    /// does not make the sender get the ring again.
    var balancesTables: Bool = false
    /// If a read asks for an `ExtractPiece` in place of a chunk, the offset of that in the extract.
    var extractOffset: Int?

    /// Creates a request.
    package init(_ operation: Operation, to member: NodeID) {
        self.member = member
        self.operation = operation
    }

    /// Creates the merge of entries that a member owns, and of those that it only holds, as a former owner.
    init(
        merging owned: [TransferEntry], held: [TransferEntry], readUnder generation: ReapGeneration?, to member: NodeID,
        balancesTables: Bool = false
    ) {
        self.init(.merge(owned + held, readUnder: generation), to: member)
        heldCount = held.count
        self.balancesTables = balancesTables
    }

    /// The keys of a merge that the member only has to hold. It has to own the others, so that the sender does not
    /// count it as an owner by mistake.
    var heldKeys: Set<ByteBuffer> {
        guard case .merge(let entries, _) = operation else { return [] }
        return Set(entries.suffix(heldCount).map(\.key))
    }
}

extension BackupRequest {
    private enum Tag: UInt8 {
        case describe = 1
        case take, read, renew, release, merge, contexts, quarantine
    }

    private static let heldCountTag = ExtensionTag(rawValue: 1)
    private static let readsRegistersTag = ExtensionTag(rawValue: 2)
    private static let knowsGroupsTag: ExtensionTag = ExtensionTag(rawValue: 3)
    private static let extractOffsetTag: ExtensionTag = ExtensionTag(rawValue: 4)
    private static let balancesTablesTag: ExtensionTag = ExtensionTag(rawValue: 5)

    /// Writes the request. The module's page has the layout.
    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeNodeID(member)
        switch operation {
        case .describe:
            buffer.writeInteger(Tag.describe.rawValue)
        case .snapshot(let id, .take):
            buffer.writeMultipleIntegers(Tag.take.rawValue, id)
        case .snapshot(let id, .read(let segment, let offset)):
            buffer.writeMultipleIntegers(Tag.read.rawValue, id, segment)
            buffer.writeVarint(UInt64(clamping: offset))
        case .snapshot(let id, .renew):
            buffer.writeMultipleIntegers(Tag.renew.rawValue, id)
        case .snapshot(let id, .release):
            buffer.writeMultipleIntegers(Tag.release.rawValue, id)
        case .merge(let entries, let generation):
            buffer.writeInteger(Tag.merge.rawValue)
            Self.encode(entries, into: &buffer)
            buffer.writeBool(generation != nil)
            if let generation { buffer.writeVarint(generation.number) }
        case .contexts(let keys):
            buffer.writeInteger(Tag.contexts.rawValue)
            buffer.writeList(keys) { $1.writePrefixed($0) }
        case .quarantine(let entries):
            buffer.writeInteger(Tag.quarantine.rawValue)
            Self.encode(entries, into: &buffer)
        }
        if heldCount > 0 { buffer.writeExtension(Self.heldCountTag) { $0.writeVarint(UInt64(heldCount)) } }
        if readsRegisters { buffer.writeExtension(Self.readsRegistersTag) { _ in } }
        if knowsGroups { buffer.writeExtension(Self.knowsGroupsTag) { _ in } }
        if let extractOffset { buffer.writeExtension(Self.extractOffsetTag) { $0.writeVarint(UInt64(extractOffset)) } }
        if balancesTables { buffer.writeExtension(Self.balancesTablesTag) { _ in } }
    }

    /// Decodes a request that fills the buffer; keys and values are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        member = try buffer.decodeNodeID("member")
        switch Tag(rawValue: try buffer.decodeInteger("backup request")) {
        case .describe: operation = .describe
        case .take: operation = .snapshot(try buffer.decodeInteger("snapshot"), .take)
        case .renew: operation = .snapshot(try buffer.decodeInteger("snapshot"), .renew)
        case .release: operation = .snapshot(try buffer.decodeInteger("snapshot"), .release)
        case .read:
            let id: UInt64 = try buffer.decodeInteger("snapshot")
            let segment: UInt32 = try buffer.decodeInteger("segment number")
            let offset = try buffer.decodeCount(limit: SealedSegment.byteLimit, "offset")
            operation = .snapshot(id, .read(segment: segment, offset: offset))
        case .merge:
            let entries = try Self.decodeEntries(from: &buffer)
            let hasGeneration = try buffer.decodeBool("presence of a generation")
            operation = .merge(entries, readUnder: hasGeneration ? try buffer.decodeGeneration() : nil)
        case .contexts:
            let keys = try buffer.decodeList(limit: HandoffLimits.batchEntries, "key count") {
                (buffer: inout ByteBuffer) throws(DecodingFailure) in
                try buffer.decodePrefixed(limit: WriteBatch.keyByteLimit, "key")
            }
            operation = .contexts(keys)
        case .quarantine: operation = .quarantine(try Self.decodeEntries(from: &buffer))
        case nil: throw .invalid("backup request")
        }
        var (count, readsRegisters, knowsGroups, balancesTables) = (0, false, false, false)
        var extractOffset: Int?
        try buffer.decodeExtensions("backup request") { (tag, field) throws(DecodingFailure) in
            if tag == Self.readsRegistersTag { readsRegisters = true }
            if tag == Self.knowsGroupsTag { knowsGroups = true }
            if tag == Self.balancesTablesTag { balancesTables = true }
            if tag == Self.extractOffsetTag {
                extractOffset = try field.decodeCount(limit: SealedSegment.byteLimit, "offset in the extract")
            }
            guard tag == Self.heldCountTag else { return }
            count = try field.decodeCount(limit: HandoffLimits.batchEntries, "count of held entries")
        }
        (heldCount, self.readsRegisters, self.knowsGroups) = (count, readsRegisters, knowsGroups)
        (self.extractOffset, self.balancesTables) = (extractOffset, balancesTables)
    }

    private static func encode(_ entries: [TransferEntry], into buffer: inout ByteBuffer) {
        var bytes = ByteBuffer()
        buffer.writeList(entries) { entry, buffer in
            bytes.clear()
            entry.encode(into: &bytes)
            buffer.writePrefixed(bytes)
        }
    }

    private static func decodeEntries(from buffer: inout ByteBuffer) throws(DecodingFailure) -> [TransferEntry] {
        try buffer.decodeList(limit: HandoffLimits.batchEntries, "entry count") {
            (buffer: inout ByteBuffer) throws(DecodingFailure) in
            var bytes = try buffer.decodePrefixed(limit: ObjectSize.batchLimit, "entry")
            let entry = try TransferEntry(decoding: &bytes)
            try bytes.decodeEnd("entry")
            return entry
        }
    }
}

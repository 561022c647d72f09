import Causality
import Ring
import StateMachines
import Storage

/// The description of a finished backup. Files that it does not name are not part of the backup.
package struct BackupManifest: Equatable, Sendable {
    /// The copy of one member's snapshot.
    package struct MemberCopy: Equatable, Sendable {
        /// The member.
        package let id: NodeID
        /// The reap generation of the snapshot.
        package let generation: ReapGeneration
        /// Whether nothing was damaged or lost at the member.
        package let isSound: Bool
        /// The files, oldest first.
        package let files: [BackupFile]
        /// Whether the files may have objects with a register.
        let hasRegisters: Bool
        /// Whether the member has had objects of groups, which a segment that was copied whole may contain.
        var hasGroups: Bool = false

        /// The size of the files in bytes.
        package var byteCount: Int { files.reduce(0) { $0 + $1.segment.byteCount } }
    }

    /// The cluster when the backup began.
    package let cluster: ClusterDescription
    /// The only member that was to be copied, or `nil` for all.
    package let scope: NodeID?
    /// The members that were copied, sorted by ID.
    package let members: [MemberCopy]
    /// The databases of the atomic Redis port that had keys. There are none unless it ``hasGroups``.
    package var databases: [DatabaseFile] = []
    /// The numbers of those that may have had keys, and were not copied whole.
    package var omittedDatabases: [Int] = []
    package var tables: BackedUpTables = BackedUpTables()
    /// Whether its databases and tables are known not to be of one instant.
    package var isTorn: Bool = false

    /// The files of its databases and tables.
    package var chunkedFiles: [any ChunkedFile] { databases + tables.files }

    /// Whether one of the members has ever stored a part of a group.
    package var hasGroups: Bool { members.contains(where: \.hasGroups) }

    /// Creates the manifest of these copies.
    package init(cluster: ClusterDescription, scope: NodeID?, members: [MemberCopy]) {
        self.cluster = cluster
        self.scope = scope
        self.members = members.sorted { $0.id < $1.id }
    }

    /// The generation under which the backup counts as read: the lowest of its members.
    package var generation: ReapGeneration { members.map(\.generation).min() ?? cluster.generation }

    /// Returns how well the backup covers the partitions, if the files of some members are damaged.
    package func coverage(damaged: Set<NodeID> = []) -> Coverage {
        Coverage(of: cluster.makeRing(), by: Set(members.filter(\.isSound).map(\.id)).subtracting(damaged))
    }

    /// Returns the sites whose local writes a backup of all members may lack.
    package func lackedSites(damaged: Set<NodeID> = []) -> [String] {
        scope == nil ? coverage(damaged: damaged).lackedSites : []
    }

    /// Returns whether this is a backup of a cluster.
    package func isOf(_ other: ClusterDescription) -> Bool {
        other.configuration.clusterID == cluster.configuration.clusterID
    }

    /// Throws unless a backup of a cluster, or of one of its members, may replace this one.
    package func checkReplacement(by other: ClusterDescription, scope otherScope: NodeID?) throws(BackupFailure) {
        guard isOf(other) else {
            throw .otherBackup(of: "another cluster (“\(cluster.name)”)")
        }
        guard otherScope == scope else {
            throw .otherBackup(of: scope.map { "only \(cluster.name(of: $0))" } ?? "all members")
        }
    }
}

extension BackupManifest.MemberCopy {
    static let unsoundReason = "its store has damaged or lost records"

    /// Why the copy is not sound, as a sentence about the member. It may not know yet that a file is damaged.
    package var problem: String? {
        guard let file = files.first(where: { !$0.isIntact }) else { return isSound ? nil : Self.unsoundReason }
        return "\(Self.unsoundReason), in store/\(file.segment.fileName)"
    }

    /// Creates the copy of a snapshot from the files of all its segments, in any order.
    package init(of member: NodeID, _ snapshot: StoreSnapshot, files: [BackupFile]) {
        self.init(
            id: member, generation: snapshot.generation, isSound: snapshot.isSound && files.allSatisfy(\.isIntact),
            files: files.sorted { $0.segment.number < $1.segment.number }, hasRegisters: snapshot.hasRegisters,
            hasGroups: snapshot.hasGroups)
    }
}

extension BackupManifest {
    static let versionField = "backup version"

    private enum Version: UInt8 {
        case plain = 1
        /// Releases up to 0.3 reject it. They would take the objects with a register for damaged.
        case withRegisters
        /// Releases without groups reject it. They would restore heads and pages as keys.
        case withGroups
        /// The same fields, of a backup that is torn. Releases up to 0.8 reject it. They would take it for whole.
        case torn

        var hasGroups: Bool { self == .withGroups || self == .torn }
    }

    func encode(into buffer: inout ByteBuffer) {
        let version: Version =
            isTorn ? .torn : hasGroups ? .withGroups : members.contains(where: \.hasRegisters) ? .withRegisters : .plain
        buffer.writeInteger(version.rawValue)
        cluster.encode(into: &buffer)
        buffer.writeNodeID(scope ?? .zero)
        buffer.writeList(members) { member, buffer in
            buffer.writeNodeID(member.id)
            buffer.writeVarint(member.generation.number)
            buffer.writeBool(member.isSound)
            if version != .plain { buffer.writeBool(member.hasRegisters) }
            if version.hasGroups { buffer.writeBool(member.hasGroups) }
            buffer.writeList(member.files) { file, buffer in
                file.segment.encode(into: &buffer)
                buffer.writeInteger(file.checksum)
                buffer.writeBool(file.isIntact)
            }
        }
        guard version.hasGroups else { return }
        buffer.writeList(databases) { $0.encode(into: &$1) }
        buffer.writeList(omittedDatabases) { $1.writeVarint(UInt64($0)) }
        tables.encode(into: &buffer)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let version = Version(rawValue: try buffer.decodeInteger(Self.versionField)) else {
            throw .invalid(Self.versionField)
        }
        cluster = try ClusterDescription(decoding: &buffer)
        let member = try buffer.decodeNodeID("scope")
        scope = member == .zero ? nil : member
        members = try buffer.decodeList(limit: Membership.limit, "member count") {
            (buffer: inout ByteBuffer) throws(DecodingFailure) in try Self.decodeMember(from: &buffer, in: version)
        }
        isTorn = version == .torn
        if version.hasGroups {
            databases = try buffer.decodeList(limit: 16, "database count", DatabaseFile.init(decoding:))
            omittedDatabases = try buffer.decodeList(limit: 16, "database count") {
                (buffer: inout ByteBuffer) throws(DecodingFailure) in try buffer.decodeCount(limit: 15, "database")
            }
            tables = try BackedUpTables(decoding: &buffer)
        }
        try buffer.decodeEnd("manifest")
    }

    private static func decodeMember(
        from buffer: inout ByteBuffer, in version: Version
    ) throws(DecodingFailure) -> MemberCopy {
        let id = try buffer.decodeNodeID("member")
        let generation = try buffer.decodeGeneration()
        let isSound = try buffer.decodeBool("soundness")
        let hasRegisters = version != .plain ? try buffer.decodeBool("presence of registers") : false
        let hasGroups: Bool = version.hasGroups ? try buffer.decodeBool("presence of groups") : false
        let files = try buffer.decodeList(limit: SealedSegment.countLimit, "file count") {
            (buffer: inout ByteBuffer) throws(DecodingFailure) in
            BackupFile(
                member: id, segment: try SealedSegment(decoding: &buffer),
                checksum: try buffer.decodeInteger("checksum"), isIntact: try buffer.decodeBool("intactness"))
        }
        return MemberCopy(
            id: id, generation: generation, isSound: isSound, files: files, hasRegisters: hasRegisters,
            hasGroups: hasGroups)
    }
}

/// The copy of a segment in a backup.
package struct BackupFile: Equatable, Sendable {
    /// The member whose segment it is.
    package let member: NodeID
    /// The segment. If the file omits the records of groups, the size and the fingerprint are those of the file.
    package let segment: SealedSegment
    /// The checksum of the last chunk, for which that of the chunk before is the seed.
    let checksum: UInt64
    /// Whether all records matched their own checks when the file was read back. If not, the member's disk is damaged.
    package let isIntact: Bool

    /// The file's name. Equal names mean equal content.
    package var name: String { Self.name(of: segment, at: member) }

    static func name(of segment: SealedSegment, at member: NodeID) -> String {
        "\(member)-\(segment.number)-\(String(segment.fingerprint, radix: 16)).log"
    }

    /// Returns the part of a name before the fingerprint.
    static func stem(ofName name: String) -> Substring { name[..<(name.lastIndex(of: "-") ?? name.endIndex)] }

    /// Returns the member whose file has this name, or `nil` if a backup does not create such a name.
    static func member(inName name: String) -> NodeID? {
        guard name.hasSuffix(".log") || name.hasSuffix(SegmentCopy.draftSuffix) else { return nil }
        return NodeID(String(name.prefix { $0 != "-" }))
    }
}

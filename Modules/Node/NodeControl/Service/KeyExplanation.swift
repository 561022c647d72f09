import Causality
import NodeRequests
import ReplicaSync
import Ring
import StateMachines

/// What each member has of a key, without its values: the JSON of `GET /v1/explain/{key}`. Getting it repairs nothing.
package struct KeyExplanation: Hashable, Sendable, Codable {
    /// A write that no other write in the same copy has replaced.
    package struct Version: Hashable, Sendable, Codable {
        /// What a version is to a reader.
        package enum Kind: String, Hashable, Sendable, Codable {
            case value, expired, tombstone
        }

        /// The dot, which identifies the write.
        package var dot: String
        /// Whether a read returns it.
        package var kind: Kind
        /// The size of the value.
        package var bytes: Int
        /// When it was written, in milliseconds since 1970.
        package var writtenMilliseconds: UInt64
    }

    /// What one member has.
    package struct Replica: Hashable, Sendable, Codable {
        /// Why the member has to do with the key.
        package enum Role: String, Hashable, Sendable, Codable {
            /// It owns and holds the partition.
            case owner
            /// It owns the partition, and is still receiving it.
            case receiving
            /// It is a former owner that still holds the partition.
            case holder
            /// It keeps a copy or a hint for the owners.
            case fallback
        }

        /// How a copy compares with the merge of all copies.
        package enum State: String, Hashable, Sendable, Codable {
            /// It has every write that any member has, which may be none.
            case current
            /// It lacks some writes.
            case behind
            /// It does not exist.
            case missing
            /// It cannot be read, or may have been lost.
            case damaged
            /// The member has not answered.
            case unknown
        }

        /// The member's name.
        package var name: String
        /// The member's role.
        package var role: Role
        /// The state of its copy.
        package var state: State
        /// The versions in its copy.
        package var versions: [Version]
        /// The names of the members to which it still has to deliver the key.
        package var hintsFor: [String]
        /// The register in its copy, if that has one.
        package var register: RegisterExplanation?
        /// `true` if its copy has all versions, but another member has a later register; otherwise `nil`.
        package var isRegisterBehind: Bool?
        /// `true` if the node that explains cannot reach the member; otherwise `nil`.
        package var isDown: Bool?
    }

    /// The key as text, with invalid UTF-8 replaced; `nil` if only the token was given, and no copy was found.
    package var key: String?
    /// The key's token in decimal.
    package var token: String
    /// The key's partition.
    package var partition: Int
    /// The versions in the merge of all copies. Reads return these once the owners agree.
    package var versions: [Version]
    /// The owners in the order of the preference list, the other holders, and further members that have something.
    package var replicas: [Replica]
    /// The names of the members that have values of the key in quarantine.
    package var quarantinedAt: [String] = []
    /// If the key is deleted or expired, the names of the members that keep its tombstone from being reaped: those
    /// that have not answered, owners that lack it, and others that have a copy.
    package var reapBlockedBy: [String] = []

    /// Combines the members' answers to `CopyQuery.describe`.
    ///
    /// - Parameters:
    ///   - key: The key, or `nil` for the first one that is found under the token.
    ///   - time: The time by which values have expired, in milliseconds since 1970.
    package init(key: ByteBuffer?, token: UInt64, in ring: HashRing, reports: [NodeID: CopyReport], at time: UInt64) {
        var (key, merged) = (key, Object())
        var answers: [NodeID: (copy: Object, isDamaged: Bool, hints: [NodeID])] = [:]
        for member in ring.members {
            guard case .described(let entries, let isDamaged, let hints, let isQuarantined) = reports[member.id] else {
                continue
            }
            if isQuarantined { quarantinedAt.append(member.name) }
            key = key ?? entries.first?.key
            let copy = entries.last { $0.key == key }?.object ?? Object()
            merged.merge(copy)
            answers[member.id] = (copy, isDamaged, hints)
        }
        let partition = ring.tokenSpace.partition(of: token)
        let set = ring.replicas(of: partition)
        var roles: [(Member, Replica.Role)] = set.indices.map {
            (ring.members[Int(set[$0])], $0 >= set.ownerCount ? .holder : set.holds(at: $0) ? .owner : .receiving)
        }
        for (index, member) in ring.members.enumerated() where !set.contains(MemberIndex(index)) {
            if let answer = answers[member.id], !answer.copy.isEmpty || !answer.hints.isEmpty {
                roles.append((member, .fallback))
            }
        }
        self.key = key.map { String(decoding: $0.readableBytesView, as: UTF8.self) }
        self.token = "\(token)"
        self.partition = Int(partition.index)
        versions = merged.versions(at: time)
        replicas = roles.map { member, role in
            guard let (copy, isDamaged, hints) = answers[member.id] else {
                return Replica(name: member.name, role: role, state: .unknown, versions: [], hintsFor: [])
            }
            let isCurrent = copy.visible.isSameState(as: merged.visible)
            let state: Replica.State = isDamaged ? .damaged : isCurrent ? .current : copy.isEmpty ? .missing : .behind
            let names = hints.map { id in ring.index(of: id).map { ring.members[Int($0)].name } ?? id.description }
            return Replica(
                name: member.name, role: role, state: state, versions: copy.versions(at: time), hintsFor: names,
                register: RegisterExplanation(of: copy, at: time),
                isRegisterBehind: state == .current && !copy.covers(merged) ? true : nil)
        }
        guard !merged.isEmpty, merged.isDeleted(at: time) else { return }
        let lagging = replicas.filter {
            [.owner, .receiving].contains($0.role)
                ? $0.state != .current || $0.isRegisterBehind == true : !$0.versions.isEmpty || $0.register != nil
        }
        reapBlockedBy = Set(lagging.map(\.name) + ring.members.filter { answers[$0.id] == nil }.map(\.name)).sorted()
    }

    /// Marks the silent replicas that cannot be reached.
    package mutating func markMembersDown(in view: ClusterView) {
        let down: [String] = view.ring.members.filter { !view.isReachable($0.id) }.map(\.name)
        for index in replicas.indices where replicas[index].state == .unknown && down.contains(replicas[index].name) {
            replicas[index].isDown = true
        }
    }
}

extension Object {
    func versions(at time: UInt64) -> [KeyExplanation.Version] {
        siblings.map { KeyExplanation.Version($0, at: time) }
    }
}

extension KeyExplanation.Version {
    init(_ sibling: Sibling, at time: UInt64) {
        dot = "\(sibling.dot)"
        kind = sibling.content == .tombstone ? .tombstone : sibling.isLive(at: time) ? .value : .expired
        bytes = sibling.content.valueByteCount
        writtenMilliseconds = sibling.timestamp.milliseconds
    }
}

extension Sibling.Content {
    fileprivate var valueByteCount: Int {
        if case .value(let bytes, _) = self { bytes.readableBytes } else { 0 }
    }
}

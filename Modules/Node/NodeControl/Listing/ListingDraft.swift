import Causality
import Coordinator
import NodeRequests
import Ring
import StateMachines

/// The scans that members have answered for one page, under one view. It decides how far the page reaches, and which
/// keys it has. There is one kind for each order of keys.
protocol ListingDraft {
    associatedtype Request: Sendable
    associatedtype Scan: Equatable & Sendable
    associatedtype Scanned: ScanAnswer
    associatedtype Page: Equatable & Sendable

    static func options(of request: Request) -> RequestOptions

    /// Returns why a request is rejected under a view, or `nil` if it is valid.
    static func refusal(of request: Request, in view: ClusterView) -> RequestFailure?

    init(_ request: Request, read: QuorumSize, view: ClusterView)

    var view: ClusterView { get }

    /// Returns the scans of a part. Each of these members is missing from the page until it has answered.
    mutating func plan(_ part: ScanTally.Part) -> [(member: MemberIndex, scan: Scan)]

    /// Whether this node should scan its own replicas before the others do, so that they can leave out its copies.
    var scansOwnStoreFirst: Bool { get }

    /// Returns the scans without the copies that the answers so far have, or that lie beyond their end.
    func omittingKnownCopies(from scans: [(member: MemberIndex, scan: Scan)]) -> [(member: MemberIndex, scan: Scan)]

    /// Adds a member's answer. One that has not got beyond the cursor is malformed, and does not count.
    mutating func add(_ scanned: Scanned, of part: ScanTally.Part, from member: MemberIndex)

    /// The first place in the page for which a read would not have enough answers; `nil` if there is none.
    var gap: ScanTally.Gap? { get }

    /// Returns whether no page can end before a gap.
    func isBlocked(by gap: ScanTally.Gap) -> Bool

    /// Returns how a client can pass over a damaged key, as the end of a sentence.
    func advice(skipping gap: ScanTally.Gap) -> String

    /// Returns the keys before a gap that have a value at a time, in milliseconds since 1970.
    func page(before gap: ScanTally.Gap?, at time: UInt64) -> Page
}

extension ListingDraft {
    var scansOwnStoreFirst: Bool { false }

    func omittingKnownCopies(from scans: [(member: MemberIndex, scan: Scan)]) -> [(member: MemberIndex, scan: Scan)] {
        scans
    }
}

/// What a member says about its store and its ring with each scan.
protocol ScanAnswer: Sendable {
    var epoch: RingEpoch { get }
    var generation: ReapGeneration { get }
}

/// Counts which members have answered the scans of a page, and tells whether they are a read quorum for a token.
struct ScanTally {
    /// The two sets of partitions that each member scans, in this order.
    enum Part {
        /// Those that it neither owns nor holds. Its copies of these are strays.
        case strays
        /// Those that it owns or holds.
        case replicas
    }

    /// A token for which too few replicas have answered.
    struct Gap {
        let token: UInt64
        let required: Int
        let available: Int
        let missing: [MissingMember]
        /// The size of the local quorum, if only the replicas of one site were asked.
        var localQuorum: Int?
        /// Whether replicas have answered, but cannot read the record.
        var isDamage: Bool = false
        /// The key of that record, if it is known.
        var key: ByteBuffer?
        /// The partition of the token, if it is lost.
        var lost: PartitionID?

        static func loss(of partition: PartitionID, from token: UInt64) -> Gap {
            Gap(token: token, required: 0, available: 0, missing: [], lost: partition)
        }
    }

    private let ring: HashRing
    private let read: QuorumSize
    /// The site of a local listing. Otherwise it has no members, and so leaves out no replica.
    private let site: Site
    private let primaryRead: QuorumSize?
    /// The members that have scanned the partitions which they own or hold. Never iterated.
    private var answered: Set<MemberIndex> = []
    /// For each member, the number of scans that it was to do and has not answered.
    private var openScans: [Int]

    init(_ view: ClusterView, read: QuorumSize, primaryRead: QuorumSize?) {
        (ring, self.read, site, self.primaryRead) = (
            view.ring, read, read == .local ? view.site : Site(), primaryRead
        )
        openScans = Array(repeating: 0, count: ring.members.count)
    }

    /// Returns the partitions that each member has to scan for a part.
    mutating func plan(_ part: Part, of indices: ClosedRange<UInt32>) -> [(MemberIndex, PartitionSet)] {
        var all: PartitionSet = .all(of: ring.configuration.partitions)
        if indices.count < all.capacity {
            all = .none(of: all.capacity)
            for index in indices { all.insert(PartitionID(index: index)) }
        }
        // The partitions that the members of other sites scan too.
        let shared: PartitionSet =
            read == .local ? all.filtered { site.outsiders(among: ring.replicas(of: $0)) == 0 } : all
        return ring.members.indices.compactMap { index in
            let own: PartitionSet = ring.partitions(replicatedBy: MemberIndex(index))
            let scanned: PartitionSet = site.contains(MemberIndex(index)) ? all : shared
            let wanted: PartitionSet = part == .replicas ? scanned.intersection(own) : scanned.subtracting(own)
            guard !wanted.isEmpty else { return nil }
            openScans[index] += 1
            return (MemberIndex(index), wanted)
        }
    }

    mutating func count(_ part: Part, of member: MemberIndex) {
        openScans[Int(member)] -= 1
        if part == .replicas { answered.insert(member) }
    }

    /// Returns what a read of a token would lack if some members could not read its record.
    func shortfall(at token: UInt64, without damaged: [MemberIndex]) -> Gap? {
        let replicas = ring.replicas(of: ring.tokenSpace.partition(of: token))
        var present: PositionSet = PositionSet()
        for (position, member) in replicas.enumerated() where answered.contains(member) && !damaged.contains(member) {
            present.insert(position)
        }
        let distant: PositionSet = PositionSet(bits: site.outsiders(among: replicas))
        let map: ReplicaMap = ReplicaMap(of: replicas, without: distant, reachable: present)
        let requirement: QuorumRequirement = .read(read, primaries: primaryRead, map: map)
        func check(among positions: PositionSet, required: Int) -> Gap? {
            let available: Int = (positions & present).count
            guard available < required else { return nil }
            let missing: [MissingMember] = (positions - present).map { ring.missingMember(at: Int(replicas[$0])) }
            return Gap(
                token: token, required: required, available: available, missing: missing,
                localQuorum: distant.isEmpty ? nil : read.resolved(owners: map.owners.count), isDamage: !damaged.isEmpty
            )
        }
        return check(among: map.holders, required: requirement.holders)
            ?? check(among: map.owners, required: max(requirement.owners, requirement.primaries))
            ?? check(among: map.holders, required: requirement.holdersBesideNewOwners(among: present, in: map))
    }

    /// Returns the members that have not answered all their scans, or have damage in the page.
    func missing(damaged: Set<MemberIndex>) -> [MissingMember] {
        openScans.indices.filter { openScans[$0] > 0 || damaged.contains(MemberIndex($0)) }
            .prefix(KeyPage.missingLimit).map(ring.missingMember)
    }
}

extension HashRing {
    /// Returns how many of a page's keys to ask one member for. The margin makes up for their uneven distribution.
    func share(of limit: Int) -> Int {
        let share: Int = limit * configuration.replicas / max(members.count, 1)
        return min(share + share / 4 + 8, limit)
    }

    func missingMember(at index: Int) -> MissingMember {
        MissingMember(id: members[index].id, name: members[index].name)
    }

    /// The number of owners that each partition has.
    var ownerCount: Int { replicas(of: PartitionID(index: 0)).ownerCount }
}

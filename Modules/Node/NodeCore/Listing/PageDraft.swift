import Causality
import Coordinator
import Hashing
import PlantedBugs
import ReplicaHandoff
import Ring
import StateMachines

/// The scans that members have answered for one page, under one view. It decides how far the page reaches, and which
/// keys it has.
struct PageDraft {
    /// The maximum number of partitions in a page, which limits the time to plan and to check it.
    static let partitionLimit: UInt32 = 4096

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
        /// Whether replicas have answered, but cannot read the record.
        var isDamage = false
    }

    let view: ClusterView
    private let request: ListRequest
    private let read: QuorumSize
    /// The last token that all answers cover.
    private var last: UInt64
    private var entries: [TransferEntry] = []
    private var unreadable: [(token: UInt64, member: MemberIndex)] = []
    /// The members that have scanned the partitions which they own or hold. Never iterated.
    private var answered: Set<MemberIndex> = []
    /// For each member, the number of scans that it was to do and has not answered.
    private var openScans: [Int]

    private var ring: HashRing { view.ring }
    /// The indices of the partitions from the cursor to the last token.
    private var partitions: ClosedRange<UInt32> {
        ring.tokenSpace.partition(of: request.cursor).index...ring.tokenSpace.partition(of: last).index
    }

    init(_ request: ListRequest, read: QuorumSize, view: ClusterView) {
        self.request = request
        self.read = read
        self.view = view
        let first = view.ring.tokenSpace.partition(of: request.cursor).index
        let end = min(first + Self.partitionLimit, UInt32(view.ring.configuration.partitions))
        last = view.ring.tokens(of: PartitionID(index: end - 1)).upperBound
        openScans = Array(repeating: 0, count: view.ring.members.count)
    }

    /// Returns the scans of a part. Each of these members is missing from the page until it has answered.
    mutating func plan(_ part: Part) -> [(member: MemberIndex, scan: KeyScan)] {
        var all = PartitionSet.none(of: ring.configuration.partitions)
        var replicated = Array(repeating: all, count: ring.members.count)
        for index in partitions {
            let partition = PartitionID(index: index)
            all.insert(partition)
            for member in ring.replicas(of: partition) { replicated[Int(member)].insert(partition) }
        }
        // Each member has only its share of a page's keys. The margin makes up for their uneven distribution.
        let share = request.limit * ring.configuration.replicas / max(ring.members.count, 1)
        let limit = min(share + share / 4 + 8, request.limit)
        var scans: [(member: MemberIndex, scan: KeyScan)] = []
        for (index, own) in replicated.enumerated() {
            let wanted = part == .replicas ? own : all.subtracting(own)
            guard !wanted.isEmpty else { continue }
            openScans[index] += 1
            let scan = KeyScan(partitions: wanted, from: request.cursor, prefix: request.prefix, limit: limit)
            scans.append((MemberIndex(index), scan))
        }
        return scans
    }

    /// Adds a member's answer. One that has not got beyond the cursor is malformed, and does not count.
    mutating func add(_ scanned: ScannedKeys, of part: Part, from member: MemberIndex) {
        if let next = scanned.next {
            guard next > request.cursor else { return }
            let before = last
            last = min(last, next - 1)
            if PlantedBug.pageOutrunsAMember.isPlanted, before < .max { last = max(before, next - 1) }
        }
        openScans[Int(member)] -= 1
        if part == .replicas { answered.insert(member) }
        entries += scanned.entries
        unreadable += scanned.unreadable.map { ($0, member) }
    }

    /// The first token of the page for which a read would not have enough answers; `nil` if there is none.
    var gap: Gap? {
        var first: Gap?
        for index in partitions where first == nil {
            let tokens = ring.tokens(of: PartitionID(index: index))
            first = shortfall(at: max(request.cursor, tokens.lowerBound), without: [])
        }
        let damaged = Dictionary(grouping: unreadable) { $0.token }
        for (token, copies) in damaged.sorted(by: { $0.key < $1.key }) where (request.cursor...last).contains(token) {
            if let first, first.token <= token { break }
            guard var found = shortfall(at: token, without: copies.map { $0.member }) else { continue }
            found.isDamage = true
            return found
        }
        return first
    }

    private func shortfall(at token: UInt64, without damaged: [MemberIndex]) -> Gap? {
        let replicas = ring.replicas(of: ring.tokenSpace.partition(of: token))
        var present = PositionSet()
        for (position, member) in replicas.enumerated() where answered.contains(member) && !damaged.contains(member) {
            present.insert(position)
        }
        let map = ReplicaMap(
            owners: PositionSet(first: replicas.ownerCount), holders: PositionSet(bits: replicas.holdsMask),
            fallbacks: [], reachable: present)
        let requirement = QuorumRequirement.read(read, primaries: request.options.primaryRead, map: map)
        func check(among positions: PositionSet, required: Int) -> Gap? {
            let available = (positions & present).count
            guard available < required else { return nil }
            let missing = (positions - present).map { named(Int(replicas[$0])) }
            return Gap(token: token, required: required, available: available, missing: missing)
        }
        return check(among: map.holders, required: requirement.holders)
            ?? check(among: map.owners, required: max(requirement.owners, requirement.primaries))
    }

    /// Returns the keys that have a value at a time, in milliseconds since 1970. The page ends before the gap, which
    /// must be beyond the cursor.
    func page(before gap: Gap?, at time: UInt64) -> KeyPage {
        let lowBits: UInt64 = (1 << request.cursorShift) - 1
        let covered = gap.map { $0.token - 1 } ?? last
        let boundary = (covered &+ 1) & ~lowBits
        let tokens = request.cursor...(boundary > request.cursor ? boundary - 1 : covered)
        var merged: [ByteBuffer: Object] = [:]
        for entry in entries {
            merged[entry.key, default: Object()].merge(entry.object)
        }
        var live: [(token: UInt64, key: ByteBuffer)] = []
        for (key, object) in merged where !object.isDeleted(at: time) {
            let token = ring.tokenSpace.token(of: key).value
            if tokens.contains(token) { live.append((token, key)) }
        }
        live.sort { left, right in
            guard left.token == right.token else { return left.token < right.token }
            return left.key.readableBytesView.lexicographicallyPrecedes(right.key.readableBytesView)
        }
        let end = min(live.count > request.limit ? live[request.limit - 1].token | lowBits : .max, tokens.upperBound)
        let damaged = Set(unreadable.filter { (request.cursor...end).contains($0.token) }.map { Int($0.member) })
        let missing = openScans.indices.filter { openScans[$0] > 0 || damaged.contains($0) }
        return KeyPage(
            keys: live.prefix { $0.token <= end }.map { $0.key }, next: end == .max ? nil : end + 1,
            missing: missing.prefix(KeyPage.missingLimit).map(named))
    }

    private func named(_ member: Int) -> MissingMember {
        MissingMember(id: ring.members[member].id, name: ring.members[member].name)
    }
}

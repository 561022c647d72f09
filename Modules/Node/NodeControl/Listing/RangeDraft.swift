import Causality
import Coordinator
import Hashing
import KeyQueries
import NodeRequests
import PlantedBugs
import Ring
import StateMachines

extension ScannedRange: ScanAnswer {}

/// A page in the order of the keys. Any partition may have its next key, so it needs a quorum of each.
struct RangeDraft: ListingDraft {
    /// The size after which a page ends, in bytes.
    static let byteLimit: Int = 4 << 20

    let view: ClusterView
    private let request: RangeRequest
    private let range: KeyRange
    private var tally: ScanTally
    /// The last key that all answers cover, or `nil` if they cover the whole range.
    private var last: ByteBuffer?
    private var entries: [KeyState] = []
    private var damage: [(record: ScannedRange.Damage, member: MemberIndex)] = []

    static func options(of request: RangeRequest) -> RequestOptions { request.options }

    static func refusal(of request: RangeRequest, in view: ClusterView) -> RequestFailure? {
        view.ring.ownerCount > 0 ? request.options.flawOfRead(owners: view.ring.ownerCount) : nil
    }

    init(_ request: RangeRequest, read: QuorumSize, view: ClusterView) {
        (self.request, self.view, range) = (request, view, request.range)
        // A write that a smaller quorum misses is before the cursor, so the feed would not have it either.
        let owners: Int = view.ring.ownerCount
        let isTooSmall: Bool =
            request.beginsFeed && (read == .local || 2 * read.resolved(owners: owners) <= owners)
        tally = ScanTally(view, read: isTooSmall ? .quorum : read, primaryRead: request.options.primaryRead)
    }

    mutating func plan(_ part: ScanTally.Part) -> [(member: MemberIndex, scan: RangeScan)] {
        tally.plan(part, of: 0...UInt32(view.ring.configuration.partitions - 1)).map { member, partitions in
            let scan: RangeScan = RangeScan(
                partitions: partitions, range: range, isReversed: request.isReversed,
                includesValues: request.includesValues, limit: view.ring.share(of: request.limit))
            return (member, scan)
        }
    }

    /// With a smaller share of the keys, that would save too little for the longer way.
    var scansOwnStoreFirst: Bool { view.ring.members.count <= 3 * view.ring.configuration.replicas }

    func omittingKnownCopies(from scans: [(member: MemberIndex, scan: RangeScan)])
        -> [(member: MemberIndex, scan: RangeScan)]
    {
        // A value that a wrong clock has shrunk has kept its hash, and the others may have its bytes.
        let known: [UInt64] = entries.suffix(RangeScan.knownLimit).compactMap {
            $0.object.siblings.contains(where: \.isShrunken) ? nil : $0.object.hash(key: $0.key)
        }
        // The page ends with the shortest scan, so nobody needs the copies beyond it.
        let rest: KeyRange? = last.map {
            request.isReversed ? range.from($0) : range.before(range.after($0, isReversed: false).start)
        }
        return scans.map { member, whole in
            var scan: RangeScan = whole
            (scan.known, scan.range) = (known, rest ?? range)
            return (member, scan)
        }
    }

    mutating func add(_ scanned: ScannedRange, of part: ScanTally.Part, from member: MemberIndex) {
        if let end = scanned.last {
            guard range.contains(end) else { return }
            if last.map({ precedes(end, $0) != PlantedBug.rangeOutrunsAMember.isPlanted }) ?? true { last = end }
        }
        tally.count(part, of: member)
        entries += scanned.entries
        damage += scanned.damage.map { ($0, member) }
    }

    var gap: ScanTally.Gap? {
        if let lost = view.firstLoss(among: view.ring.partitions, forPrefix: request.prefix) {
            return .loss(of: lost, from: view.ring.tokens(of: lost).lowerBound)
        }
        for partition in view.ring.distinctPartitions {
            if let gap = tally.shortfall(at: view.ring.tokens(of: partition).lowerBound, without: []) { return gap }
        }
        var first: ScanTally.Gap?
        for (token, copies) in Dictionary(grouping: damage, by: \.record.token).sorted(by: { $0.key < $1.key }) {
            guard var gap = tally.shortfall(at: token, without: copies.map(\.member)) else { continue }
            guard let key = copies.lazy.compactMap(\.record.key).first else { return gap }
            gap.key = key
            if isCovered(key, by: first?.key ?? last) { first = gap }
        }
        return first
    }

    func isBlocked(by gap: ScanTally.Gap) -> Bool { lastKey(before: gap) == nil }

    func advice(skipping gap: ScanTally.Gap) -> String {
        gap.key.map { ", or list the keys on either side of \(String(buffer: $0).debugDescription)" } ?? ""
    }

    func page(before gap: ScanTally.Gap?, at time: UInt64) -> ListedRange {
        var end: ByteBuffer? = gap.flatMap(lastKey) ?? last
        var merged: [KeyState] = []
        for entry in entries.filter({ isCovered($0.key, by: end) }).sorted(by: { precedes($0.key, $1.key) }) {
            if merged.last?.key == entry.key {
                merged[merged.count - 1].object.merge(entry.object)
            } else if range.contains(entry.key) {
                merged.append(entry)
            }
        }
        var (page, byteCount): (ListedRange, Int) = (ListedRange(time: time), 0)
        for entry in merged where request.includesDeleted || !entry.object.isDeleted(at: time) {
            if request.isOfLastWrites, entry.object.latest(at: time) == nil { continue }
            byteCount += entry.byteCount
            if let previous = page.entries.last, page.entries.count == request.limit || byteCount > Self.byteLimit {
                end = previous.key
                break
            }
            page.entries.append(
                KeyState(key: entry.key, object: request.includesValues ? entry.object.visible : Object()))
        }
        page.changes = request.after?.changes
        page.next = end.map { RangeCursor(key: $0, changes: page.changes) }
        page.missing = tally.missing(damaged: Set(damage.map(\.member)))
        return page
    }

    private func lastKey(before gap: ScanTally.Gap) -> ByteBuffer? {
        gap.key.flatMap { key in entries.map(\.key).filter { precedes($0, key) }.max(by: precedes) }
    }

    private func isCovered(_ key: ByteBuffer, by end: ByteBuffer?) -> Bool { end.map { !precedes($0, key) } ?? true }

    private func precedes(_ key: ByteBuffer, _ other: ByteBuffer) -> Bool {
        key.precedes(other, isReversed: request.isReversed)
    }
}

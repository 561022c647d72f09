import Causality
import Coordinator
import Hashing
import NodeRequests
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines

extension ScannedKeys: ScanAnswer {}

/// A page in the order of the tokens.
struct PageDraft: ListingDraft {
    /// The maximum number of partitions in a page, which limits the time to plan and to check it.
    static let partitionLimit: UInt32 = 4096

    let view: ClusterView
    private let request: ListRequest
    private var tally: ScanTally
    /// The last token that all answers cover.
    private var last: UInt64
    /// The last token of the whole listing.
    private let lastPossible: UInt64
    private var entries: [TransferEntry] = []
    private var unreadable: [(token: UInt64, member: MemberIndex)] = []

    private var ring: HashRing { view.ring }
    /// The indices of the partitions from the cursor to the last token.
    private var partitions: ClosedRange<UInt32> {
        ring.tokenSpace.partition(of: request.cursor).index...ring.tokenSpace.partition(of: last).index
    }

    static func options(of request: ListRequest) -> RequestOptions { request.options }

    static func refusal(of request: ListRequest, in view: ClusterView) -> RequestFailure? {
        request.flaw ?? (view.ring.ownerCount > 0 ? request.options.flawOfRead(owners: view.ring.ownerCount) : nil)
    }

    init(_ request: ListRequest, read: QuorumSize, view: ClusterView) {
        let possible: ClosedRange<UInt64> = ClosedKeys.tokens(withPrefix: request.prefix)
        var request: ListRequest = request
        request.cursor = max(request.cursor, possible.lowerBound)
        lastPossible = max(request.cursor, possible.upperBound)
        self.request = request
        self.view = view
        let first = view.ring.tokenSpace.partition(of: request.cursor).index
        let end = min(first + Self.partitionLimit, UInt32(view.ring.configuration.partitions))
        last = min(view.ring.tokens(of: PartitionID(index: end - 1)).upperBound, lastPossible)
        tally = ScanTally(view, read: read, primaryRead: request.options.primaryRead)
    }

    mutating func plan(_ part: ScanTally.Part) -> [(member: MemberIndex, scan: KeyScan)] {
        let limit = ring.share(of: request.limit)
        return tally.plan(part, of: partitions).map {
            ($0, KeyScan(partitions: $1, from: request.cursor, prefix: request.prefix, limit: limit))
        }
    }

    mutating func add(_ scanned: ScannedKeys, of part: ScanTally.Part, from member: MemberIndex) {
        if let next = scanned.next {
            guard next > request.cursor else { return }
            let before = last
            last = min(last, next - 1)
            if PlantedBug.pageOutrunsAMember.isPlanted, before < .max { last = max(before, next - 1) }
        }
        tally.count(part, of: member)
        entries += scanned.entries
        unreadable += scanned.unreadable.map { ($0, member) }
    }

    var gap: ScanTally.Gap? {
        var first: ScanTally.Gap?
        let lost: PartitionID? = view.firstLoss(
            among: partitions.lazy.map { PartitionID(index: $0) }, forPrefix: request.prefix)
        for index in partitions where first == nil {
            let partition: PartitionID = PartitionID(index: index)
            let token: UInt64 = max(request.cursor, ring.tokens(of: partition).lowerBound)
            first = partition == lost ? .loss(of: partition, from: token) : tally.shortfall(at: token, without: [])
        }
        let damaged = Dictionary(grouping: unreadable) { $0.token }
        for (token, copies) in damaged.sorted(by: { $0.key < $1.key }) where (request.cursor...last).contains(token) {
            if let first, first.token <= token { break }
            if let found = tally.shortfall(at: token, without: copies.map { $0.member }) { return found }
        }
        return first
    }

    func isBlocked(by gap: ScanTally.Gap) -> Bool { gap.token == request.cursor }

    func advice(skipping gap: ScanTally.Gap) -> String {
        let cursor = gap.token >> request.cursorShift
        return cursor < .max >> request.cursorShift ? ", or skip it with the cursor \(cursor + 1)" : ""
    }

    func page(before gap: ScanTally.Gap?, at time: UInt64) -> KeyPage {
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
            if request.isOfLastWrites, object.latest(at: time) == nil { continue }
            let token = ring.tokenSpace.token(of: key).value
            if tokens.contains(token) { live.append((token, key)) }
        }
        live.sort { left, right in
            guard left.token == right.token else { return left.token < right.token }
            return left.key.readableBytesView.lexicographicallyPrecedes(right.key.readableBytesView)
        }
        let end = min(live.count > request.limit ? live[request.limit - 1].token | lowBits : .max, tokens.upperBound)
        let damaged = Set(unreadable.filter { (request.cursor...end).contains($0.token) }.map { $0.member })
        return KeyPage(
            keys: live.prefix { $0.token <= end }.map { $0.key }, next: end == lastPossible ? nil : end + 1,
            missing: tally.missing(damaged: damaged))
    }
}

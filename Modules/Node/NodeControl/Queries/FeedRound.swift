import Causality
import Coordinator
import KeyQueries
import NodeRequests
import PlantedBugs
import Ring
import StateMachines

/// One step of a feed: what the members report after a cursor, which keys have to be read for that, and the cursor
/// that follows. <doc:Feeds> has the argument for its rules.
struct FeedRound {
    /// The size of the states after which a page ends, in bytes.
    static let byteLimit: Int = 4 << 20
    /// A record that was written in one generation is not reaped before the fourth after it. A member reads its
    /// generation before its log, so it may be one further.
    private static let reapingDistance: UInt64 = 3

    let view: ClusterView
    let request: ChangesRequest
    private let formerMembers: Int
    /// The answers, by the index of their member.
    private var pages: [LogPage?]

    init(_ request: ChangesRequest, view: ClusterView, formerMembers: Int) {
        (self.request, self.view, self.formerMembers) = (request, view, formerMembers)
        pages = Array(repeating: nil, count: view.ring.members.count)
    }

    /// The number of members that a feed can do without. The others are a majority of the owners of each partition.
    var tolerance: Int { max(view.ring.ownerCount - 1, 0) / 2 }

    /// The indices of the members that have not answered.
    var silent: [Int] { pages.indices.filter { pages[$0] == nil } }

    func question(for member: Int) -> LogRead {
        let start: LogRead.Start =
            request.cursor.map { $0[tag(member)].map { .after($0.position) } ?? .beginning } ?? .now
        // For a single key, members also report those that begin with it.
        let limit: Int = request.isExact ? ListRequest.keyLimit : view.ring.share(of: request.limit)
        return LogRead(from: start, prefix: request.prefix, limit: limit)
    }

    mutating func add(_ page: LogPage, from member: Int) {
        pages[member] = page
    }

    /// The answer if the feed cannot go on, whatever its keys are.
    var refusal: QueryAnswer? {
        if let loss { return .failed(loss) }
        let silent: [Int] = silent
        guard 2 * silent.count < pages.count else {
            let missing: [MissingMember] = silent.prefix(KeyPage.missingLimit).map(view.ring.missingMember)
            return .failed(
                .unavailable(
                    required: pages.count / 2 + 1, available: pages.count - silent.count, missing: missing,
                    outcome: .notApplied))
        }
        guard let cursor = request.cursor, !PlantedBug.feedIgnoresReaping.isPlanted else { return nil }
        guard cursor.clusterID == view.ring.configuration.clusterID,
            pages.indices.contains(where: { cursor[tag($0)] != nil })
        else { return .resync("the cursor knows none of the members of this cluster") }
        let doubts: [LogDoubt] = pages.indices.map { doubt(of: $0, after: cursor) }
        if doubts.count(where: { $0 == .lost }) > tolerance {
            return .resync("members have lost data, or were restored, since the cursor was taken")
        }
        guard doubts.count(where: { $0 != .none }) + departures(since: cursor) > tolerance else { return nil }
        return .resync(
            departures(since: cursor) > 0
                ? "members have gone since the cursor was taken, and deleted keys may have been reaped"
                : "keys were deleted and reaped since the cursor was taken: --feed-history sets how long they stay")
    }

    /// The failure if the feed covers a lost partition, whose last changes no member can report.
    private var loss: RequestFailure? {
        guard !request.isExact else { return view.loss(of: request.prefix) }
        return view.firstLoss(among: view.ring.partitions, forPrefix: request.prefix).map { .loss(of: $0) }
    }

    /// The keys that have to be read, at most the limit of the page. The members take turns, so that each advances.
    var keys: [ByteBuffer] {
        var (keys, seen): ([ByteBuffer], Set<ByteBuffer>) = ([], [])
        let (all, known): ([[LogPage.Report]], Set<UInt64>) = (pages.compactMap { $0?.reports }, deliveredHashes)
        for index in 0..<(all.map(\.count).max() ?? 0) {
            for reports in all where index < reports.count && keys.count < request.limit {
                let report: LogPage.Report = reports[index]
                if needsRead(report, knowing: known), seen.insert(report.key).inserted { keys.append(report.key) }
            }
        }
        return keys
    }

    /// Returns the page with the states of the first ``keys``, which were read after all answers had arrived, and the
    /// tags of the members whose logs it has covered to their ends.
    func page(with states: [KeyState]) -> (page: ListedChanges, caughtUp: [UInt64]) {
        let known: Set<UInt64> = deliveredHashes
        let read: Set<ByteBuffer> = Set(states.map(\.key))
        var page: ListedChanges = ListedChanges(
            cursor: request.cursor
                ?? ChangeCursor(clusterID: view.ring.configuration.clusterID, generation: .first, formerMembers: 0))
        var (reportCounts, caughtUp): ([UInt64: Int], [Int]) = ([:], [])
        for case (let member, let answer?) in pages.enumerated() {
            let handled = answer.reports.prefix {
                !needsRead($0, knowing: known) || read.contains($0.key) || PlantedBug.feedSkipsUnreadKeys.isPlanted
            }
            for report in handled { reportCounts[report.hash, default: 0] += 1 }
            let isWhole: Bool = handled.count == answer.reports.count
            if isWhole, answer.isAtEnd { caughtUp.append(member) } else { page.hasMore = true }
            guard let position = isWhole ? answer.position : handled.last?.position else { continue }
            let doubt: LogDoubt = request.cursor.map { self.doubt(of: member, after: $0) } ?? .none
            page.cursor.set(ChangeCursor.Source(member: tag(member), position: position, doubt: doubt))
        }
        page.silentMembers = silent.count
        settleDoubts(in: &page.cursor, caughtUp: caughtUp)
        for state in states {
            let hash: UInt64 = state.object.hash(key: state.key)
            guard !known.contains(hash) else { continue }
            let delivery: ChangeCursor.Delivery = ChangeCursor.Delivery(
                of: state.key, hash: hash, dueReports: view.ring.ownerCount)
            page.changes.append(state)
            page.cursor.deliveries.removeAll { $0.key == delivery.key }
            // Only the empty state can return after later ones, and then it is a change.
            guard !state.object.isEmpty, reportCounts[hash, default: 0] < delivery.dueReports else { continue }
            page.cursor.deliveries.append(delivery)
        }
        page.cursor.deliveries = page.cursor.deliveries.compactMap { delivery in
            var delivery: ChangeCursor.Delivery = delivery
            delivery.dueReports -= reportCounts[delivery.hash, default: 0]
            return delivery.dueReports > 0 ? delivery : nil
        }.suffix(ChangeCursor.deliveryLimit)
        page.cursor.scope = ChangeCursor.Scope(of: request)
        return (page, caughtUp.map(tag))
    }

    // MARK: - Doubts

    /// Forgets the doubts and the former members if enough other members have made up for them.
    private func settleDoubts(in cursor: inout ChangeCursor, caughtUp: [Int]) {
        let highest: ReapGeneration = highestGeneration
        guard let before = request.cursor else {
            cursor.generation = pages.compactMap { $0?.generation }.min() ?? highest
            return cursor.formerMembers = formerMembers
        }
        let witnesses: [LogPage] = caughtUp.filter { doubt(of: $0, after: before) == .none }.compactMap { pages[$0] }
            .filter { $0.epoch == view.ring.epoch && $0.generation.overlaps(highest) }
        if pages.count - witnesses.count + departures(since: before) <= tolerance {
            cursor.generation = witnesses.map(\.generation).min() ?? highest
            for index in cursor.sources.indices { cursor.sources[index].doubt = .none }
        } else if mayHaveReaped(since: before) {
            return
        }
        let members: Set<UInt64> = Set(pages.indices.map(tag))
        cursor.sources.removeAll { !members.contains($0.member) }
        cursor.formerMembers = formerMembers
    }

    private func doubt(of member: Int, after cursor: ChangeCursor) -> LogDoubt {
        let doubt: LogDoubt = max(cursor[tag(member)]?.doubt ?? .none, pages[member]?.doubt ?? .none)
        return doubt == .reaped && !mayHaveReaped(since: cursor) ? .none : doubt
    }

    /// Returns the number of members that may have reaped what the consumer has not read, and have gone since.
    private func departures(since cursor: ChangeCursor) -> Int {
        guard mayHaveReaped(since: cursor) else { return 0 }
        let members: Set<UInt64> = Set(pages.indices.map(tag))
        // The second number includes the members that have come and gone unseen.
        return max(cursor.sources.count { !members.contains($0.member) }, formerMembers - cursor.formerMembers)
    }

    private func mayHaveReaped(since cursor: ChangeCursor) -> Bool {
        highestGeneration >= cursor.generation.advanced(by: Self.reapingDistance)
    }

    private var highestGeneration: ReapGeneration {
        pages.reduce(view.generation) { max($0, $1?.generation ?? .first) }
    }

    // MARK: - Repeats

    private var deliveredHashes: Set<UInt64> { Set(request.cursor?.deliveries.map(\.hash) ?? []) }

    private func needsRead(_ report: LogPage.Report, knowing delivered: Set<UInt64>) -> Bool {
        !delivered.contains(report.hash) && (!request.isExact || report.key == request.prefix)
    }

    private func tag(_ member: Int) -> UInt64 { ChangeCursor.tag(of: view.ring.members[member].id) }
}

extension ChangeCursor {
    /// More former members than any round tolerates.
    private static let formerSourceLimit: Int = 64

    /// Drops the sources that cannot matter in a ring, because a client chooses how many a waiting consumer holds.
    mutating func trim(to ring: HashRing) {
        guard sources.count > ring.members.count + Self.formerSourceLimit else { return }
        var members: Set<UInt64> = Set(ring.members.map { Self.tag(of: $0.id) })
        let others: ArraySlice<Source> = sources.filter { !members.contains($0.member) }.prefix(Self.formerSourceLimit)
        sources = sources.filter { members.remove($0.member) != nil } + others
    }
}

extension Membership {
    /// A number that grows with each member that leaves or is removed, and by more if such records are forgotten.
    var formerCount: Int {
        records.count { !$0.effectiveState.isInRing } + (Int(records.map(\.generation).max() ?? 0) << 16)
    }
}

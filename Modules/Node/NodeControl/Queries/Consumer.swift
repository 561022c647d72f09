import Causality
import Coordinator
import KeyQueries
import StateMachines

/// A request that waits for changes: a page of a feed, or the read of a key.
///
/// ```
///   queued ──► checking ──► answered
///     ▲ ▲─────────┤ there is more, or it was woken meanwhile
///     └─ woken ─ sleeping ──► answered at the end of its wait
/// ```
final class Consumer {
    enum Interest {
        case feed(ChangesRequest)
        case key(KeyWait)
    }

    enum Phase {
        case queued
        /// It reads its key, or has a round.
        case checking(FeedCheck?)
        /// With the members whose logs its cursor has covered to their ends.
        case sleeping(caughtUp: [UInt64])
    }

    let client: UInt64
    var interest: Interest
    var phase: Phase = .queued
    let waitEnd: Instant
    /// The time by which it is answered even if the members have further parts of their logs to search.
    let deadline: Instant
    /// The number of checks that have begun.
    var checkCount: Int = 0
    /// The number of members that did not answer its last check; `nil` until one has ended.
    var silentMembers: Int?
    var reach: FeedReach = FeedReach()
    /// Whether it is on the ``Watchlist``: nothing that concerns it was written since its last check began.
    var isWatched: Bool = false
    /// Whether its open read is the one of all owners.
    var asksAllOwners: Bool = false

    init(_ interest: Interest, client: UInt64, waitEnd: Instant, deadline: Instant) {
        (self.interest, self.client, self.waitEnd, self.deadline) = (interest, client, waitEnd, deadline)
    }

    var isFeed: Bool { if case .feed = interest { true } else { false } }

    var subject: Watchlist.Subject {
        switch interest {
        case .feed(let request): Watchlist.Subject(bytes: request.prefix, isPrefix: !request.isExact)
        case .key(let wait): Watchlist.Subject(bytes: wait.get.key, isPrefix: false)
        }
    }

    /// Returns the answer if the time is over without a change.
    func idleAnswer(at time: UInt64) -> QueryAnswer {
        guard let silentMembers else { return .failed(.busy(retryAfterMilliseconds: 100)) }
        guard case .feed(let request) = interest, let cursor = request.cursor else { return .key(nil, time: time) }
        var page: ListedChanges = ListedChanges(cursor: cursor)
        page.time = time
        if case .queued = phase { page.hasMore = true }
        (page.silentMembers, page.reach) = (silentMembers, reach)
        return .changes(page)
    }

    /// Moves the cursor of a sleeping feed to the ends of the tails, in which nothing has concerned it. Otherwise a
    /// long wait would put it behind the journals, and behind what is reaped.
    func skip(to tails: MemberTails) {
        guard case .sleeping(let caughtUp) = phase, case .feed(var request) = interest else { return }
        for member in caughtUp {
            guard var source = request.cursor?[member], let position = tails.position(of: member),
                position.boot == source.position.boot, position.sequence > source.position.sequence
            else { continue }
            source.position = position
            request.cursor?.set(source)
        }
        interest = .feed(request)
    }
}

extension KeyWait {
    /// Returns the values that the client would get at a time in milliseconds since 1970.
    func values(of object: Object, at time: UInt64) -> [Sibling] {
        isOfLastWrite ? object.latest(at: time).map { [$0] } ?? [] : object.liveSiblings(at: time)
    }

    /// Returns whether a key meets the condition at such a time.
    func isMet(by object: Object, at time: UInt64) -> Bool {
        let count: Int = values(of: object, at: time).count
        switch condition {
        case .hasValue: return count > 0
        case .hasNoValue: return count == 0
        case .changed(let contexts):
            let hasExpired: Bool = count == 0 && !values(of: object, at: 0).isEmpty
            // A read that is older than a context has no new write, so a stale replica does not take the client back.
            let isNew: Bool = contexts.allSatisfy { seen in object.siblings.contains { !seen.contains($0.dot) } }
            return isNew || object.isEmpty || hasExpired || count < valueCount ?? 0 && !isAhead(of: object)
        }
    }

    /// Returns whether a read that does not meet the condition lacks writes that the client has seen. Then either its
    /// replicas are behind, or the key has gone back, as after a restore.
    func isAhead(of object: Object) -> Bool {
        guard case .changed(let contexts) = condition else { return false }
        return !contexts.contains { Precondition.unchanged(since: $0).holds(for: object, at: 0) }
    }

    /// The read that tells which of these is the case.
    var readOfAllOwners: GetRequest {
        GetRequest(key: get.key, options: RequestOptions(read: .all, sloppy: false, timeout: get.options.timeout))
    }
}

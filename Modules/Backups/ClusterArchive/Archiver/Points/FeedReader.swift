import Causality
import GroupSnapshots
import KeyQueries
import PlantedBugs
import StateMachines

/// Reads the feed of all plain keys, until it has passed what the members' logs had when it began, or its time is
/// over.
///
/// Under sustained writes, each page says that there is more. So it takes the cursor of a new feed as its *goal*.
final class FeedReader {
    /// The pages after which the goal is compared with the members again, which may have restarted or gone.
    private static let pagesForGoal: Int = 16

    private(set) var cursor: ChangeCursor
    private(set) var hasCaughtUp: Bool = false
    /// The sites whose local writes the pages so far may lack.
    private(set) var lackedSites: Set<String> = []
    private let context: ArchiverContext
    private let deadline: Instant
    private var goal: ListedChanges?
    private var pageCount: Int = 0

    init(after cursor: ChangeCursor, in context: ArchiverContext) {
        self.cursor = cursor
        self.context = context
        deadline = context.now.advanced(by: context.settings.feedTime)
    }

    /// Gives the page after a cursor, or without one, the beginning of a new feed.
    static func page(
        after cursor: ChangeCursor?, in context: ArchiverContext, then next: @escaping SourceCompletion<ListedChanges>
    ) {
        var request: ChangesRequest = ChangesRequest(cursor: cursor, limit: context.limits.pageKeys)
        request.readsAllSites = true
        context.node.perform(.changes(request)) { answer in
            guard case .changes(let page) = answer else { return next(.failure(SourceFailure(answer))) }
            // A feed goes on without a minority of the members, even if they are a majority of some key's owners.
            guard 2 * page.silentMembers < context.node.ownerCount || page.reach.hasMajorities else {
                let reason = "\(page.silentMembers) of the members did not answer"
                return next(.failure(SourceFailure(kind: .unavailable, reason: reason)))
            }
            next(.success(page))
        }
    }

    func read(then next: @escaping SourceCompletion<OpenPoint.Changes>) {
        guard pageCount % Self.pagesForGoal == 1 else { return readPage(then: next) }
        Self.page(after: nil, in: context) { [self] result in
            switch result {
            case .success(var end):
                for old in goal?.cursor.sources ?? [] where end.cursor[old.member]?.position.boot == old.position.boot {
                    end.cursor.set(old)
                }
                goal = end
                readPage(then: next)
            case .failure(let failure):
                next(.failure(failure))
            }
        }
    }

    private func readPage(then next: @escaping SourceCompletion<OpenPoint.Changes>) {
        Self.page(after: cursor, in: context) { result in next(result.map(self.advance)) }
    }

    private func advance(by page: ListedChanges) -> OpenPoint.Changes {
        hasCaughtUp = !page.hasMore || reachesGoal(page) || PlantedBug.pointLagsBehindFeed.isPlanted
        cursor = page.cursor
        pageCount += 1
        lackedSites.formUnion(page.reach.lackedSites)
        var rows = page.changes.map { $0.row(at: page.time) }
        if PlantedBug.deletedKeyStaysArchived.isPlanted { rows.removeAll { $0.value == nil } }
        return OpenPoint.Changes(parts: [(.keys, rows)], isLast: hasCaughtUp || deadline <= context.now)
    }

    /// Returns whether only silent members are short of the goal.
    private func reachesGoal(_ page: ListedChanges) -> Bool {
        guard let goal else { return false }
        let behind = goal.cursor.sources.filter { end in
            guard let position = page.cursor[end.member]?.position else { return true }
            return position.boot != end.position.boot || position.sequence < end.position.sequence
        }
        return behind.count + goal.silentMembers <= page.silentMembers
            && behind.allSatisfy { page.cursor[$0.member]?.position == cursor[$0.member]?.position }
    }
}

extension KeyState {
    /// Returns the key's row, which is a removal if it has no value at a time.
    func row(at time: UInt64) -> ChangedRow {
        guard !object.isDeleted(at: time) else { return ChangedRow(key: key, value: nil) }
        var value = ByteBuffer(capacity: object.encodedByteLimit)
        object.encode(into: &value)
        return ChangedRow(key: key, value: value)
    }
}

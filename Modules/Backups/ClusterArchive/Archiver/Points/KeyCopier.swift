import Coordinator
import GroupSnapshots
import KeyQueries
import PlantedBugs
import StateMachines

/// Adds the plain keys to a point. The feed's cursor is older than all slices, and the feed is read after them. So once
/// it has caught up, the last change of a key is never older than its slice.
struct KeyCopier {
    let point: OpenPoint

    private var context: ArchiverContext { point.context }

    /// Gives a later cursor if no key has changed since this one.
    static func skipQuietTime(
        after text: String?, through node: any ArchiverPort, then next: @escaping (String?) -> Void
    ) {
        guard let cursor = text.flatMap(ChangeCursor.init(text:)) else { return next(nil) }
        var request: ChangesRequest = ChangesRequest(cursor: cursor, limit: 1)
        request.readsAllSites = true
        node.perform(.changes(request)) { answer in
            guard case .changes(let page) = answer, page.changes.isEmpty, !page.hasMore else { return next(nil) }
            next(page.cursor.text)
        }
    }

    /// Copies from the text of the parent's cursor on, and gives that for the next point.
    func copy(after text: String?, then next: @escaping ArchiveCompletion<String?>) {
        let cursor = text.flatMap(ChangeCursor.init(text:))
        let isFollowed = point.follow(.keys, hasOrigin: cursor != nil)
        if let reason = point.setbacks.reason(against: .changes(.keys)) {
            point.markUnreadable([.keys], because: reason)
            return next(.success(text))
        }
        if isFollowed, let cursor { copy(from: cursor, then: next) } else { beginFeed(then: next) }
    }

    private func beginFeed(then next: @escaping ArchiveCompletion<String?>) {
        guard !point.isPausing(.keys) else { return next(.success(nil)) }
        let begun: SourceCompletion<ListedChanges> = { result in
            switch result {
            case .success(let page):
                copy(from: page.cursor, then: next)
            case .failure(let failure):
                point.markUnreadable([.keys], because: failure.reason)
                next(.success(nil))
            }
        }
        point.read({ FeedReader.page(after: nil, in: context, then: $0) }, then: begun)
    }

    private func copy(from cursor: ChangeCursor, then next: @escaping ArchiveCompletion<String?>) {
        let start = point.writer.storedBytes
        let listed: ArchiveCompletion<Void> = unlessFailed(next) { _ in readFeed(from: cursor, start: start, then: next)
        }
        point.copySlices(of: .keys, from: list, then: listed)
    }

    private func readFeed(from cursor: ChangeCursor, start: Int, then next: @escaping ArchiveCompletion<String?>) {
        let feed = FeedReader(after: cursor, in: context)
        let followed: ArchiveCompletion<SourceFailure?> = unlessFailed(next) { failure in
            if let failure, failure.kind == .missedChanges {
                if !PlantedBug.resyncKeepsBase.isPlanted { point.markBroken([.keys], by: failure) }
                return beginFeed(then: next)
            }
            if let failure, feed.cursor == cursor {
                point.markUnreadable([.keys], because: failure.reason)
            } else if !feed.hasCaughtUp {
                point.markBehind(.keys, after: failure)
            }
            point.draft.lackedSites = feed.lackedSites.sorted()
            next(.success(feed.cursor.text))
        }
        point.copyChanges(as: .changes(.keys), from: feed.read, start: start, then: followed)
    }

    /// A page fails without a quorum of each partition, so its missing members hide no strict write.
    private func list(after key: ByteBuffer?, then next: @escaping SourceCompletion<OpenPoint.Slice>) {
        let request = RangeRequest(
            includesValues: true, limit: context.limits.pageKeys, after: key.map { RangeCursor(key: $0, changes: nil) },
            options: RequestOptions(read: .quorum, sloppy: false))
        context.node.perform(.range(request)) { answer in
            guard case .range(let page) = answer else { return next(.failure(SourceFailure(answer))) }
            next(.success(OpenPoint.Slice(rows: page.entries.map { $0.row(at: page.time) }, next: page.next?.key)))
        }
    }
}

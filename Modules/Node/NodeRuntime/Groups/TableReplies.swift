import ConnectionAdmission
import NIOCore
import TableEngine

/// Takes the outcomes of tables to their connections, and counts them as unread replies on the way.
struct TableReplies: Sendable {
    let unread: UnreadAnswers
    /// The size up to which a read is answered even if there is no room.
    let smallBytes: Int

    func pass(_ outcome: TableOutcome, on eventLoop: any EventLoop, to completion: @escaping TableDriver.Completion) {
        var byteCount = 0
        var isRead = true
        switch outcome {
        case .success(.performed(_, let results)):
            for case .success(let result) in results {
                byteCount += result.byteCount
                switch result {
                case .written, .rejected: isRead = false
                case .items, .page, .partialPage: break
                }
            }
        case .success(.stream(.page(_, let page))):
            for note in page.records.lazy.map(\.note) {
                byteCount += note.key.readableBytes + (note.old?.readableBytes ?? 0) + (note.new?.readableBytes ?? 0)
            }
        default:
            return eventLoop.execute { completion(outcome) }
        }
        unread.change(by: byteCount)
        eventLoop.execute { [byteCount, isRead] in
            // The JSON of earlier outcomes may have taken far more room than their items.
            let isDropped = isRead && byteCount > smallBytes && unread.byteCount - byteCount >= unread.limit
            completion(isDropped ? .failure(.noRoom) : outcome)
            unread.change(by: -byteCount)
        }
    }
}

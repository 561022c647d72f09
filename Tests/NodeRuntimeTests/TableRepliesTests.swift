import ConnectionAdmission
import NIOCore
import NIOEmbedded
import TableItems
import Testing

@testable import NodeRuntime
@testable import TableEngine

@Suite struct TableRepliesTests {
    @Test(arguments: [0, 1000])
    func `a page of a stream counts as unread, and is dropped if there is no room`(earlierBytes: Int) {
        let bytes = ByteBuffer(repeating: 0, count: 100)
        let record = StreamRecord(
            position: 1, time: 1, note: ChangeNote(kind: .modify, key: bytes, old: bytes, new: bytes))
        let stream = TableStream(
            name: StreamName(table: "books", label: 1), id: 1, view: .newAndOldImages,
            key: KeySchema(partition: KeyAttribute("p", .string), sort: nil), sharding: .standard, phase: .enabled)
        let page = StreamPage(records: [record, record], next: nil, remainder: 0)
        let eventLoop = EmbeddedEventLoop()
        let replies = TableReplies(unread: UnreadAnswers(limit: 1000), smallBytes: 10)
        replies.unread.change(by: earlierBytes)
        replies.pass(.success(.stream(.page(stream, page))), on: eventLoop) { outcome in
            let failure: TableFailure? = if case .failure(let failure) = outcome { failure } else { nil }
            #expect(failure == (earlierBytes == 0 ? nil : .noRoom))
        }
        #expect(replies.unread.byteCount == earlierBytes + 600)
        eventLoop.run()
        #expect(replies.unread.byteCount == earlierBytes)
    }
}

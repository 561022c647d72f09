import Histories
import StateMachines
import TableEngine
import TableItems

/// A script's client of one small table and its latest stream. It waits for each outcome.
struct StreamUser {
    /// The items of the table, and the iterator from which on the stream has their changes.
    struct Copy {
        let stream: TableStream
        let iterator: StreamIterator
        let items: [Item]
    }

    /// The group of the stream that it enables.
    static let log: TableGroup = .home(ofStream: id)
    private static let id: UInt64 = 1

    let table: String
    let ask: (TableRequest) -> TableOutcome

    /// Changes the table, which it creates if there is none.
    func edit(_ change: @escaping @Sendable (inout TableSchema) -> Void) throws(Violation) {
        let outcome = ask(TableAdministrator.edit(table) { change(&$0.schema) })
        guard case .success = outcome else { throw failure(outcome) }
    }

    func enable() throws(Violation) {
        try edit { schema in
            schema.stream = StreamSchema(.newAndOldImages)
            schema.stream?.id = Self.id
        }
    }

    func disable() throws(Violation) { try edit { $0.stream?.isEnabled = false } }

    /// Changes some items in one transaction, and returns whether that is acknowledged.
    func tries(_ kind: ModelAction.Kind = .update(colour: nil), on items: Range<Int> = 0..<6, mustExist: Bool? = nil)
        -> Bool
    {
        let request: TableRequest = .perform(tables: [table]) { _ throws(TableError) in
            var all: [(item: ItemAddress, change: ItemChange)] = []
            for item in items {
                let action = ModelAction(
                    name: ItemName(round: item, place: 0), kind: kind, writer: 0, mustExist: mustExist)
                all.append((action.name.address, try action.change()))
            }
            return [.write(all, name: nil)]
        }
        return if case .success(.written) = ask(request).firstResult { true } else { false }
    }

    func write(_ kind: ModelAction.Kind = .update(colour: nil), to items: Range<Int> = 0..<6) throws(Violation) {
        guard tries(kind, on: items) else { throw Violation(.goodput, "the \(kind) of the items \(items) fails") }
    }

    func stream() throws(Violation) -> TableStream {
        let outcome = ask(.stream(.list(table: table)))
        guard case .streams(let all) = outcome.streamAnswer, let last = all.last else { throw failure(outcome) }
        return last
    }

    func extent() throws(Violation) -> LogExtent {
        let outcome = ask(.stream(.describe(try stream().name)))
        guard case .description(_, let extent) = outcome.streamAnswer else { throw failure(outcome) }
        return extent
    }

    func seek(_ start: StreamRequest.Start, in stream: TableStream) throws(Violation) -> StreamIterator {
        let outcome = ask(.stream(.seek(stream.name, start)))
        guard case .iterator(let iterator) = outcome.streamAnswer else { throw failure(outcome) }
        return iterator
    }

    /// Takes the iterator first, because a read of the items resolves their intents.
    func copy() throws(Violation) -> Copy {
        let stream = try stream()
        return try Copy(stream: stream, iterator: seek(.latest, in: stream), items: items())
    }

    /// Returns the records after an iterator, or `nil` if it is told that some are gone.
    func records(of stream: TableStream, at iterator: StreamIterator) throws(Violation) -> [StreamRecord]? {
        let outcome = ask(.stream(.read(stream.name, iterator, limit: 1000)))
        if outcome.streamAnswer == .trimmed { return nil }
        guard case .page(_, let page) = outcome.streamAnswer else { throw failure(outcome) }
        return page.records
    }

    /// Checks that the records turn a copy into the present table.
    func replay(onto copy: Copy) throws(Violation) {
        guard let records = try records(of: copy.stream, at: copy.iterator) else {
            throw Violation(.streamsLast, "the stream of \(table) has dropped a record early")
        }
        var replay = StreamReplay(of: copy.stream, from: copy.items)
        for record in records { try replay.apply(record) }
        try replay.compare(with: items())
    }

    private func items() throws(Violation) -> [Item] {
        let outcome = ask(.perform(tables: [table]) { _ in [.page(PageRequest(table: 0, .segment(0, of: 1)))] })
        guard case .success(.page(let rows, _)) = outcome.firstResult else { throw failure(outcome) }
        return rows.map(Item.init(row:))
    }

    private func failure(_ outcome: TableOutcome, in request: String = #function) -> Violation {
        Violation(.goodput, "\(request) of \(table) ends with \(outcome)")
    }
}

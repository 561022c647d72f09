import RowGroups
import StateMachines
import TableItems

/// Reads the rows that a damaged shard has left.
struct ReadRest: Step {
    static let kind: StepKind = .readRest
    static let isRead: Bool = true

    let read: Read

    func run(in context: StepContext) throws(GroupFailure) -> Read.Answer {
        var portion: Read = read
        var last: ByteBuffer?
        // A program can meet only so many lost pages.
        if case .range(let range, false, let limit, let schema) = read,
            let bound = try context.rows.searchGaps(in: range).next
        {
            let covered = KeyRange(start: range.start, end: range.after(bound, isReversed: false).start)
            portion = .range(covered, isReversed: false, limit: limit, itemsOf: schema)
            last = bound
        }
        let found = try context.rows.skippingLoss { () throws(GroupFailure) in try portion.run(in: context) }.value
        return Read.Answer(rows: found.rows, last: found.last ?? last)
    }

    /// Passes the rows, with the intents whose records show a commit. It writes nothing, because that may not work.
    func send(to shard: Int, for errand: Errand, then next: @escaping Completion<Errand.Rows>) {
        Fetch(step: self, shard: shard, sizes: read.outputSizes(errand.calls.limits), errand: errand).run { result in
            guard let answer = result.value(else: next) else { return }
            gatherAll(answer.rows.compactMap(\.writer).distinct) { (attempt, told: @escaping Completion<[Attempt]>) in
                errand.calls.send(Inquire(id: attempt.id, isImpatient: false), to: .shard(attempt.home)) { record in
                    told(record.isLoss ? .success([]) : record.map { $0?.isCommitted == true ? [attempt] : [] })
                }
            } then: { (result: Result<[[Attempt]], Setback>) in
                guard let lists = result.value(else: next) else { return }
                let committed = Set(lists.joined())
                let items: [StoredItem?] = answer.rows.map { row in
                    if let writer = row.writer, committed.contains(writer) { row.next } else { row.item }
                }
                next(.success((items, answer.last)))
            }
        }
    }
}

extension ReadRest {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { read = try buffer.unpack() }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(read) }
}

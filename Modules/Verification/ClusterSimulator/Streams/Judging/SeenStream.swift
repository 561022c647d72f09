import Histories
import StateMachines
import TableEngine
import TableItems

/// Puts together what all readers have seen of one stream, and checks each reply against the earlier ones.
struct SeenStream {
    /// Records between which there is no other.
    struct Stretch {
        let start: UInt64
        var records: [StreamRecord] = []

        var end: UInt64 { records.last?.position ?? start }
    }

    /// A position, and the times of the request that has told it.
    private typealias Sighting = (position: UInt64, began: Int64, ended: Int64)

    let stream: TableStream
    private let history: StreamHistory
    private let beginning: StreamHistory.Time
    private let firstSeen: Int64
    private var enabledAt: Int64 = .max
    /// By the positions after which they come.
    private var records: [UInt64: (record: StreamRecord, seen: Int64)] = [:]
    private var times: [UInt64: UInt64] = [:]
    private var latests: [Sighting] = []
    private var trimmings: [Sighting] = []
    /// The furthest position, and the last of all once the stream is closed.
    private var reach: UInt64 = 0
    private var end: UInt64?

    init(_ stream: TableStream, seenAt time: Int64, in history: StreamHistory) throws(Violation) {
        guard let beginning = history.beginnings[stream.id] else {
            throw Violation(.streamsLast, "\(stream.name.table) has got a new stream that nobody has asked for")
        }
        self.stream = stream
        self.history = history
        self.beginning = beginning
        firstSeen = time
    }

    private var ending: StreamHistory.Time? { history.endings[stream.id] }

    /// Notes the stream's entry in the catalogue, or its absence.
    mutating func note(_ entry: TableStream?, in reply: StreamHistory.Reply) throws(Violation) {
        guard let entry else {
            return try expect(reply.began <= firstSeen || mayBeForgotten(reply), .streamsLast, "is not found", reply)
        }
        if entry.phase == .enabled { enabledAt = min(enabledAt, reply.ended.instant) }
        if entry.hasEnded { try checkCauseOfEnd(reply) }
    }

    mutating func note(_ reply: StreamHistory.Reply) throws(Violation) {
        guard !mayBeForgotten(reply) else { return }
        if case .failure(.refused) = reply.outcome { return try note(nil, in: reply) }
        guard let answer = reply.outcome.streamAnswer else { return }
        switch (reply.request, answer) {
        case (.describe, .description(let entry, let extent)):
            try note(entry, in: reply)
            try expect(extent.isClosed || entry.phase != .disabled, .streamsHaveOneOrder, "has no end", reply)
            try note(start: extent.start, in: reply)
            try note(last: extent.end, isClosed: extent.isClosed, in: reply)
        case (.seek(_, let start), .iterator(let iterator)):
            try note(iterator.position ?? 0, for: start, in: reply)
        case (.seek(_, .after(let position)), .trimmed):
            try noteTrimming(after: position, in: reply)
        case (.read(_, let iterator, _), .trimmed) where iterator.position != nil:
            try noteTrimming(after: iterator.position ?? 0, in: reply)
        case (.read(_, let iterator, let limit), .page(_, let page)) where page.records.count <= limit:
            try note(page, after: iterator.position, in: reply)
        case (.read, .expired)
        where history.mayHavePassed(history.limits.iteratorAge, since: beginning.wall, before: reply):
            break
        default:
            try expect(false, .streamsHaveOneOrder, "answers \(answer)", reply)
        }
    }

    /// Returns all records. The first stretch begins at 0, and may be empty.
    func stretches() throws(Violation) -> [Stretch] {
        var all = [Stretch(start: 0)]
        for (start, entry) in records.sorted(by: { $0.key < $1.key }) {
            let last = all[all.count - 1]
            guard start >= last.end, entry.record.time >= last.records.last?.time ?? 0 else {
                throw Violation(.streamsHaveOneOrder, "in stream \(stream.id), \(entry.record.summary) goes back")
            }
            if start > last.end { all.append(Stretch(start: start)) }
            all[all.count - 1].records.append(entry.record)
        }
        return all
    }

    /// Returns the times between which each change of the table has its record in a stretch.
    func coverage(of stretch: Stretch) -> RecordedRound.Span {
        let from = stretch.start == 0 ? 0 : firstLatest(reaching: stretch.start)
        let until = stretch.end == end ? .max : lastLatest(before: stretch.end + 1)
        return (max(from, enabledAt), min(until, ending?.instant ?? .max))
    }

    /// Returns the times between which the change of a record has happened.
    func span(of record: StreamRecord) -> RecordedRound.Span {
        (
            max(beginning.instant, lastLatest(before: record.position)),
            min(records[record.start]?.seen ?? .max, firstLatest(reaching: record.position))
        )
    }

    private func firstLatest(reaching position: UInt64) -> Int64 {
        latests.first { $0.position >= position }?.ended ?? .max
    }

    private func lastLatest(before position: UInt64) -> Int64 {
        latests.reduce(0) { $1.position < position ? max($0, $1.began) : $0 }
    }

    private mutating func note(_ position: UInt64, for start: StreamRequest.Start, in reply: StreamHistory.Reply)
        throws(Violation)
    {
        switch start {
        case .oldest:
            break
        case .after(let wanted):
            try expect(position == wanted, .streamsHaveOneOrder, "gives an iterator at \(position)", reply)
        case .time(let time):
            // Readers ask only for the times of records that they have seen.
            try expect(records[position]?.record.time ?? time >= time, .streamsHaveOneOrder, "begins too early", reply)
            if let passed = times[position], passed >= time { try checkAge(passed, in: reply) }
        case .latest:
            latests.append((position, reply.began, reply.ended.instant))
            try note(last: position, isClosed: false, in: reply)
        }
    }

    private mutating func note(_ page: StreamPage, after start: UInt64?, in reply: StreamHistory.Reply)
        throws(Violation)
    {
        guard var position = start ?? page.records.first?.start else { return }
        if start == nil { try note(start: position, in: reply) }
        for record in page.records {
            try expect(record.start == position, .gapsAreTold, "skips what follows \(position)", reply)
            let first = records[position] ?? (record, reply.ended.instant)
            try expect(first.record == record, .streamsHaveOneOrder, "has two records after \(position)", reply)
            records[position] = first
            position = record.position
            times[position] = record.time
        }
        try note(reaching: position, in: reply)
        guard page.records.isEmpty || page.remainder == 0 || page.next == nil else { return }
        try note(last: position, isClosed: page.next == nil, in: reply)
    }

    private mutating func note(last position: UInt64, isClosed: Bool, in reply: StreamHistory.Reply) throws(Violation) {
        let isStale = records[position]?.seen ?? .max < reply.began
        try expect(!isStale, .streamsHaveOneOrder, "lacks the record after \(position)", reply)
        if isClosed {
            try checkCauseOfEnd(reply)
            end = min(end ?? .max, position)
        }
        try note(reaching: position, in: reply)
    }

    private mutating func note(reaching position: UInt64, in reply: StreamHistory.Reply) throws(Violation) {
        reach = max(reach, position)
        try expect(reach <= end ?? .max, .streamsHaveOneOrder, "goes on after its end", reply)
    }

    /// Checks the position of the last record that is gone.
    private func note(start: UInt64, in reply: StreamHistory.Reply) throws(Violation) {
        if start > 0 { try checkAge(times[start], in: reply) }
        let wasDenied = trimmings.contains { $0.ended < reply.began && $0.position >= start }
        try expect(!wasDenied, .gapsAreTold, "has records that a reader was told are gone", reply)
    }

    private mutating func noteTrimming(after position: UInt64, in reply: StreamHistory.Reply) throws(Violation) {
        trimmings.append((position, reply.began, reply.ended.instant))
        try checkAge(records[position]?.record.time ?? times[position], in: reply)
    }

    /// Checks that a record may be gone whose time is at least this.
    private func checkAge(_ time: UInt64?, in reply: StreamHistory.Reply) throws(Violation) {
        let isOld = history.mayHavePassed(history.limits.recordAge, since: time ?? beginning.wall, before: reply)
        try expect(isOld || reply.followsFullStore, .streamsLast, "has dropped a record early", reply)
    }

    private func checkCauseOfEnd(_ reply: StreamHistory.Reply) throws(Violation) {
        try expect(ending?.instant ?? .max <= reply.ended.instant, .streamsLast, "has ended by itself", reply)
    }

    /// Returns whether the stream can have been disabled for so long that nothing is promised.
    private func mayBeForgotten(_ reply: StreamHistory.Reply) -> Bool {
        ending.map { history.mayHavePassed(history.limits.recordAge, since: $0.wall, before: reply) } ?? false
    }

    private func expect(
        _ holds: Bool, _ rule: Invariant, _ flaw: @autoclosure () -> String, _ reply: StreamHistory.Reply
    )
        throws(Violation)
    {
        guard !holds else { return }
        let time = Instant(nanoseconds: reply.ended.instant)
        throw Violation(rule, "stream \(stream.id) \(flaw()), in the reply to \(reply.request) at \(time)")
    }
}

import Histories
import TableEngine

/// Judges the replies that the readers of streams have got before some time.
struct StreamJudge {
    /// Those of each table are in their order.
    private var streams: [SeenStream] = []
    private let end: Int64

    /// Checks the replies against each other.
    init(_ history: StreamHistory, before end: Int64) throws(Violation) {
        self.end = end
        for reply in history.replies where reply.ended.instant < end {
            switch reply.request {
            case .describe(let name), .seek(let name, _), .read(let name, _, _):
                if let place = streams.lastIndex(where: { $0.stream.name == name }) { try streams[place].note(reply) }
            default:
                guard case .streams(let listed) = reply.outcome.streamAnswer else { continue }
                for entry in listed where !streams.contains(where: { $0.stream.id == entry.id }) {
                    streams.append(try SeenStream(entry, seenAt: reply.ended.instant, in: history))
                }
                for (place, id) in streams.map(\.stream.id).enumerated() {
                    try streams[place].note(listed.first { $0.id == id }, in: reply)
                }
            }
        }
        streams.sort { $0.stream.name.label < $1.stream.name.label }
    }

    /// Checks the records against each other and against the writes, and returns how many it has judged.
    func judge(by rounds: [TableHistory]) throws(Violation) -> Int {
        var coverages: [[RecordedRound.Span]] = ItemName.tables.map { _ in [] }
        var entries: [ItemName: [RecordedRound.Entry]] = [:]
        var count = 0
        for seen in streams {
            for stretch in try seen.stretches() {
                var replay = StreamReplay(of: seen.stream)
                for record in stretch.records { try replay.apply(record) }
                count += stretch.records.count
                guard let table = ItemName.tables.firstIndex(of: seen.stream.name.table) else { continue }
                for record in stretch.records {
                    let name = record.note.name
                    guard name.table == table, rounds.indices.contains(name.round) else {
                        throw Violation(.changesAreRecordedOnce, "\(record.summary) is in a stream of another table")
                    }
                    let (old, new) = record.note.images
                    entries[name, default: []].append(
                        RecordedRound.Entry(
                            record: record, old: old.map(ModelItem.init), new: new.map(ModelItem.init),
                            span: seen.span(of: record), stretch: coverages[table].count))
                }
                coverages[table].append(seen.coverage(of: stretch))
            }
        }
        for (number, history) in rounds.enumerated() {
            let names = ItemName.places.map { ItemName(round: number, place: $0) }
            let round = RecordedRound(
                events: history.events.filter { $0.began < end }, entries: names.map { entries[$0] ?? [] },
                coverages: names.map { coverages[$0.table] })
            let isExplained = round.search()
            if isExplained == nil { count -= round.entries.joined().count }
            guard isExplained == false else { continue }
            var violation = Violation(.changesAreRecordedOnce, "no order of round \(number) explains its records")
            violation.story = round.story
            throw violation
        }
        return count
    }
}

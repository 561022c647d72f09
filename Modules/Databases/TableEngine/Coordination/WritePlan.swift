import StateMachines
import TableItems

/// The parts of a write, by shard. The first goes to its home, which keeps its record and its receipt.
struct WritePlan {
    struct Part {
        let shard: Int
        let work: Work
        /// The places of its results among those of the write.
        let places: [Int]

        var entryBytes: Int { if case .entries(let all) = work { all.reduce(0) { $0 + $1.byteCount } } else { 0 } }

        /// Two parts that do the same together; `nil` if it cannot be divided.
        var halves: (Part, Part)? {
            func divide<Element>(_ all: [Element], _ work: ([Element]) -> Work) -> (Part, Part)? {
                let count = all.count / 2
                guard count > 0 else { return nil }
                return (
                    Part(shard: shard, work: work(Array(all[..<count])), places: Array(places.prefix(count))),
                    Part(shard: shard, work: work(Array(all[count...])), places: Array(places.dropFirst(count)))
                )
            }
            switch work {
            case .items(let schemas, let actions): return divide(actions) { .items(schemas, $0) }
            case .entries(let changes): return divide(changes, Work.entries)
            case .backfill, .expire, .series: return nil
            }
        }
    }

    private(set) var parts: [Part]
    /// Whether the parts are prepared one after the other, by their shards. Only then can they wait without a deadlock.
    private(set) var isOrdered: Bool = false
    let name: RequestName?
    /// The name of the table of the first item, if the write has a name.
    private(set) var table: String = ""

    /// Plans work of the upkeep, or a series.
    init(_ work: Work, in shard: Int) {
        (parts, name) = ([Part(shard: shard, work: work, places: [0])], nil)
    }

    /// Plans some actions, of which those without a change are reads.
    init(
        _ actions: [(item: ItemAddress, change: ItemChange?)], on tables: [Table], name: RequestName?,
        for errand: Errand
    ) {
        let rows: [ByteBuffer] = actions.map { $0.item.row(in: tables) }
        var shards: [(shard: Int, places: [Int])] = errand.shards(of: rows)
        // A token that is used again for other items has to find its receipt too.
        if let name, name.content != nil {
            let home: Int = errand.sharding.shard(ofHash: RowKeys.hash(of: name.digest))
            shards = [shards.first { $0.shard == home } ?? (home, [])] + shards.filter { $0.shard != home }
        }
        if let name, let first = actions.first?.item.table {
            // A write to several tables must not be applied again to those that have stayed.
            let scope = RequestName.Scope(
                space: tables[first].schema.id,
                endsWithTable: name.content == nil && actions.allSatisfy { $0.item.table == first })
            self.name = name.scoped(to: scope)
            table = tables[first].schema.name
        } else {
            self.name = nil
        }
        parts = shards.map { shard, places in
            let used: [Int] = places.map { actions[$0].item.table }.distinct
            let own: [Work.Action] = places.map {
                Work.Action(
                    table: used.firstIndex(of: actions[$0].item.table) ?? 0, row: rows[$0], change: actions[$0].change)
            }
            return Part(shard: shard, work: .items(used.map { tables[$0].schema }, own), places: places)
        }
    }

    var home: Int { parts[0].shard }
    var places: [Int] { parts.flatMap(\.places) }

    /// Whether the readers of a stream wait for the resolution of the other shards.
    var hasNotesBeyondHome: Bool {
        parts.contains { part in
            guard part.shard != home, case .items(let schemas, _) = part.work else { return false }
            return schemas.contains { $0.enabledStream != nil }
        }
    }

    /// The part of a home that only creates the record.
    private var opening: Part { Part(shard: home, work: .items([], []), places: []) }

    /// Gives the record a step of its own, so that the home's items can take several.
    mutating func separateOpening() { parts = [opening] + parts }

    mutating func order() {
        let sorted: [Part] = parts.filter { !$0.places.isEmpty }.sorted { $0.shard < $1.shard }
        parts = sorted[0].shard == home ? sorted : [opening] + sorted
        isOrdered = true
    }
}

extension ItemAddress {
    func row(in tables: [Table]) -> ByteBuffer { RowKeys.row(key, in: tables[table].schema.id) }
}

import Histories
import StateMachines
import TableItems

/// Judges restored states by what clients have seen. It knows nothing of pins, intents or files.
///
/// The keys of the ``DatabaseRelay`` narrow a claim's span. In what is left, its items have to fit into the history of
/// each round of the tables, as one read.
struct ClaimJudge {
    /// The items of one claim.
    private struct Read {
        let title: String
        let span: TimeSpan
        /// The places of a round whose tables the claim offers.
        let places: [Int]
        let items: [ItemName: ModelItem]

        func found(in round: Int) -> [ModelItem?] { places.map { items[ItemName(round: round, place: $0)] } }

        func event(in round: Int) -> TableHistory.Event {
            let facts = zip(places, found(in: round)).map { TableHistory.Fact.equals($0, $1) }
            return TableHistory.Event(began: span.lowerBound, ended: span.upperBound, facts: facts)
        }
    }

    let site: any ArchiveSite
    let relay: DatabaseRelay
    let rounds: [TableHistory]

    func judge(_ claims: [StateClaim]) throws(Violation) {
        var reads: [Read] = []
        for claim in claims.sorted(by: { $0.span.lowerBound < $1.span.lowerBound }) {
            do throws(Violation) {
                if let keys = claim.state.keys { try site.judge(keys, madeIn: claim.span) }
                try judgeTokens(of: claim)
                reads.append(try read(of: claim))
            } catch {
                throw Violation(error.invariant, "\(claim.title), of \(claim.span.text), \(error.what)", key: error.key)
            }
        }
        for round in rounds.indices { try judge(telling(reads, about: round), in: round) }
    }

    private func judgeTokens(of claim: StateClaim) throws(Violation) {
        let editions = ProcessPorts.tokens(at: claim.span.lowerBound)...ProcessPorts.tokens(at: claim.span.upperBound)
        guard let tokens = claim.state.tokens, !editions.contains(where: { [ByteBuffer(integer: $0)] == tokens }) else {
            return
        }
        throw Violation(.pointsHaveTheKeys, "has the tokens of another time")
    }

    private func read(of claim: StateClaim) throws(Violation) -> Read {
        if let items = claim.state.tables[TableRestorer.table], !items.isEmpty, !TableRestorer.isOneEdition(items) {
            throw Violation(.pointsAreOfOneInstant, "has a restored table with \(items.map(ModelItem.init))")
        }
        let tables = ItemName.tables.map(claim.state.items)
        var items: [ItemName: ModelItem] = [:]
        for (number, table) in tables.enumerated() {
            for item in table ?? [] {
                let name = item.name
                guard name.table == number, items.updateValue(ModelItem(item), forKey: name) == nil else {
                    throw Violation(.pointsAreOfOneInstant, "has \(name) twice, or in the wrong table")
                }
            }
        }
        return Read(
            title: claim.title, span: try relay.narrow(claim.span, to: claim.state),
            places: ItemName.places.filter { tables[ItemName(round: 0, place: $0).table] != nil }, items: items)
    }

    /// Leaves out the reads that repeat the last one, before or after all writes of a round.
    private func telling(_ reads: [Read], about round: Int) -> [Read] {
        let writes = rounds[round].events.filter { !$0.actions.isEmpty }
        let start = writes.map(\.began).min() ?? 0
        let end = writes.map { $0.ended ?? $0.began }.max() ?? 0
        return reads.reduce(into: []) { kept, read in
            guard let last = kept.last, read.span.upperBound < start || last.span.lowerBound > end,
                last.places == read.places, last.found(in: round) == read.found(in: round)
            else { return kept.append(read) }
        }
    }

    private func judge(_ reads: [Read], in round: Int) throws(Violation) {
        func history(upTo last: Int) -> TableHistory {
            TableHistory(events: rounds[round].events + reads.prefix(last + 1).map { $0.event(in: round) })
        }
        guard !history(upTo: reads.count).isSerializable,
            let first = reads.indices.first(where: { !history(upTo: $0).isSerializable })
        else { return }
        var violation = Violation(
            .pointsAreOfOneInstant,
            "no order explains the items of round \(round) in \(reads[first].title), of \(reads[first].span.text)")
        violation.story = history(upTo: first).story
        throw violation
    }
}

import Histories
import RedisCommands
import RowGroups
import StateMachines

/// A client that goes from database to database, one write at a time and each with a new value. So the values in a
/// snapshot tell when it was taken, or that there was no such instant.
final class DatabaseRelay {
    enum Step {
        case set(key: Int)
        case delete(key: Int)
        case flush
        /// Replaces the database by a draft with one key, as a restore does.
        case install(key: Int)
    }

    /// It shares the first with other clients, and so never clears that.
    private static let databases: [Int] = [0, 2, 3]
    private static let keys: [String] = (0..<6).map { "relay\($0)" }

    private let copies: DatabaseCopies
    private var cells: [[CellHistory]] = ArchiverNodes.databases.map { _ in keys.map { _ in CellHistory() } }
    private var value: Int = 0

    init(_ copies: DatabaseCopies) {
        self.copies = copies
    }

    private var clients: DatabaseClients { copies.clients }

    func keepWriting() {
        clients.nodes.cluster.after(clients.generator.logUniform(500_000...2_000_000_000)) { [unowned self] in
            guard !clients.isStopped else { return }
            let database = Self.databases[Int(clients.generator.below(UInt64(Self.databases.count)))]
            let key = Int(clients.generator.below(UInt64(Self.keys.count)))
            let step: Step =
                switch clients.generator.below(12) {
                case 0 where database > 0: .flush
                case 1 where database > 0: .install(key: key)
                case 2, 3: .delete(key: key)
                default: .set(key: key)
                }
            perform(step, in: database) { [unowned self] in keepWriting() }
        }
    }

    func perform(_ step: Step, in database: Int, then next: @escaping () -> Void) {
        value += 1
        let write = CellHistory.Write(began: clients.nodes.cluster.now)
        for key in Self.keys.indices {
            switch step {
            case .set(key), .install(key): cells[database][key].append(value, by: write)
            case .delete(key), .flush, .install: cells[database][key].append(nil, by: write)
            case .set, .delete: break
            }
        }
        let ended: (DatabaseClients.Outcome) -> Void = { [unowned self] outcome in
            if case .reply = outcome { write.ended = clients.nodes.cluster.now }
            write.isRefused = outcome == .notApplied
            // Spans include their ends, so those of two writes must not touch.
            clients.nodes.cluster.after(1, next)
        }
        switch step {
        case .set(let key): clients.send("SET \(Self.keys[key]) \(value)", to: database, then: ended)
        case .delete(let key): clients.send("DEL \(Self.keys[key])", to: database, then: ended)
        case .flush: clients.send("FLUSHDB", to: database, then: ended)
        case .install(let key):
            install(copies.run("SET \(Self.keys[key]) \(value)", on: []).rows, in: database, then: ended)
        }
    }

    /// Returns the part of a span in which the databases can have had a state.
    func narrow(_ span: TimeSpan, to state: RestoredState) throws(Violation) -> TimeSpan {
        var spans = [span]
        for database in Self.databases {
            guard let rows = state.databases[database] else { continue }
            guard case .array(let values) = copies.run("MGET " + Self.keys.joined(separator: " "), on: rows).reply
            else {
                throw Violation(.pointsAreOfOneInstant, "has rows of database \(database) on which a read fails")
            }
            for (key, reply) in values.enumerated() {
                let rest = cells[database][key].narrow(spans, toValue: reply.numbers.first)
                guard !rest.isEmpty else {
                    throw Violation(
                        .pointsAreOfOneInstant,
                        "has \(reply.numbers) for \(Self.keys[key]) in database \(database), which did not hold "
                            + "while the keys before it had their values: \(spans.map(\.text))")
                }
                spans = rest
            }
        }
        return spans[0].lowerBound...spans[spans.count - 1].upperBound
    }

    private func install(
        _ rows: [GroupRows.Row], in database: Int, then next: @escaping (DatabaseClients.Outcome) -> Void
    ) {
        let draft = clients.generator.next()
        var load = CopyRequest(.writeRows, in: database, copy: draft)
        for row in rows {
            load.bytes.writePrefixed(row.key)
            load.bytes.writePrefixed(row.value)
        }
        let loaded: (CopyAnswer?) -> Void = { [copies] answer in
            guard answer != nil else { return next(.notApplied) }
            copies.send(CopyRequest(.replace, in: database, copy: draft)) { next($0 == nil ? .unknown : .reply(.ok)) }
        }
        copies.send(CopyRequest(.draft, in: database, copy: draft)) { [copies] _ in copies.send(load, then: loaded) }
    }
}

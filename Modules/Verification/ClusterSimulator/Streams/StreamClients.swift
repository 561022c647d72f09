import StateMachines
import TableEngine
import TableItems

/// Enables and disables the streams of all tables while they are in use, and reads them at any node.
final class StreamClients {
    /// The groups that its streams share.
    static let logs: [TableGroup] = Array(TableGroup.logs.prefix(2))
    private static let tables: [String] = ItemName.tables + [TableAdministrator.passing, TableRestorer.table]
    /// They bound the history if a fault lasts for hours.
    private static let streamLimit: Int = 40
    private static let replyLimit: Int = 4000

    var isStopped: Bool = false
    private(set) var history: StreamHistory
    private let nodes: TableNodes
    private let longestPause: Int64
    private var generator: SeededGenerator
    private var listed: [TableStream] = []
    /// For each stream, the place of the reader that wants all records, and some record. Neither is iterated.
    private var followers: [StreamName: StreamIterator] = [:]
    private var samples: [StreamName: StreamRecord] = [:]

    /// Draws the limits of the nodes for streams.
    init(of nodes: TableNodes, longestPause: Int64, seed: UInt64) {
        self.nodes = nodes
        self.longestPause = longestPause
        generator = SeededGenerator(seed: seed ^ 0x57_4ea3)
        nodes.limits.noteBatchBytes = 32 << generator.below(8)
        if generator.chance(1, in: 2) { nodes.limits.carriedNoteBytes = Int(generator.below(200)) }
        if generator.chance(1, in: 4) { nodes.limits.outboxBytes = 256 << generator.below(4) }
        if generator.chance(1, in: 4) { nodes.limits.recordAge = nodes.clockError.own + 5000 << generator.below(4) }
        history = StreamHistory(limits: nodes.limits, clockError: nodes.clockError.own)
    }

    private var now: StreamHistory.Time { StreamHistory.Time(instant: nodes.cluster.now, wall: nodes.wall) }

    func start() {
        for table in Self.tables.dropLast() where generator.chance(2, in: 3) { enable(table) }
        keep(pausingUpTo: longestPause) { $0.takeReadersTurn() }
        keep(pausingUpTo: 4 * FaultInjector.second << generator.below(3)) { $0.takeOwnersTurn() }
    }

    /// Sends a request, and adds its reply to the history.
    func send(_ request: StreamRequest, then next: @escaping (TableOutcome) -> Void = { _ in }) {
        nodes.send(.stream(request)) { [unowned self, began = now.instant] outcome in
            history.replies.append(
                StreamHistory.Reply(
                    request: request, outcome: outcome, began: began, ended: now, followsFullStore: nodes.hasBeenFull))
            if case .streams(let streams) = outcome.streamAnswer { listed = streams }
            next(outcome)
        }
    }

    /// Returns the request that ends a stream, and no later one.
    func disabling(_ stream: TableStream) -> TableRequest {
        if history.endings[stream.id] == nil { history.endings[stream.id] = now }
        return .edit(stream.name.table) { old throws(TableError) in
            guard var table = old, table.schema.stream?.id == stream.id else { throw .validation("the stream is gone") }
            table.schema.stream?.isEnabled = false
            return table
        }
    }

    private func keep(pausingUpTo pause: Int64, doing turn: @escaping (StreamClients) -> Void) {
        nodes.cluster.after(generator.logUniform(pause / 10...pause)) { [unowned self] in
            guard !isStopped, history.replies.count < Self.replyLimit else { return }
            turn(self)
            keep(pausingUpTo: pause, doing: turn)
        }
    }

    private func takeOwnersTurn() {
        guard history.beginnings.count < Self.streamLimit, let table = Self.tables.randomElement(using: &generator)
        else { return }
        guard let stream = listed.last(where: { $0.name.table == table && !$0.hasEnded }) else { return enable(table) }
        guard generator.chance(1, in: 2) else { return }
        nodes.send(disabling(stream)) { _ in }
        nodes.cluster.after(generator.logUniform(1_000_000...10 * FaultInjector.second)) { [unowned self] in
            if !isStopped { enable(table) }
        }
    }

    /// Chooses the stream's ID, so that one which the cluster has made by itself stands out.
    private func enable(_ name: String) {
        let views = StreamSchema.View.allCases + [.newAndOldImages]
        var stream = StreamSchema(views[Int(generator.below(UInt64(views.count)))])
        stream.id =
            UInt64((history.beginnings.count + 1) * TableGroup.logs.count) + generator.below(UInt64(Self.logs.count))
        history.beginnings[stream.id] = now
        // Others delete and restore these tables at any time.
        if !ItemName.tables.contains(name) { history.endings[stream.id] = now }
        let request: TableRequest = .edit(name) { [stream] old throws(TableError) in
            guard old?.schema.enabledStream == nil, old != nil || name != TableRestorer.table else {
                throw .validation("the table has a stream, or awaits its restore")
            }
            var table = old ?? TableAdministrator.newTable(name)
            table.schema.stream = stream
            return table
        }
        nodes.send(request) { [unowned self] _ in send(.list(table: nil)) }
    }

    private func takeReadersTurn() {
        let choice = generator.chance(1, in: 4) ? listed : listed.filter { $0.phase != .disabled }
        guard let name = choice.randomElement(using: &generator)?.name else { return send(.list(table: nil)) }
        switch generator.below(10) {
        case 0: send(.list(table: nil))
        case 1: send(.describe(name))
        case 2, 3: read(name, from: .latest)
        case 4: read(name, from: .after(position: samples[name]?.position ?? 0))
        case 5: read(name, from: .time(samples[name]?.time ?? 0))
        default:
            guard let iterator = followers[name] else { return read(name, from: .oldest) }
            read(name, at: iterator, isFollower: true)
        }
    }

    private func read(_ name: StreamName, from start: StreamRequest.Start) {
        send(.seek(name, start)) { [unowned self] outcome in
            if case .iterator(let found) = outcome.streamAnswer { read(name, at: found, isFollower: start == .oldest) }
        }
    }

    private func read(_ name: StreamName, at iterator: StreamIterator, isFollower: Bool) {
        send(.read(name, iterator, limit: 1 << generator.below(isFollower ? 7 : 3))) { [unowned self] outcome in
            guard let answer = outcome.streamAnswer else { return }
            guard case .page(_, let page) = answer else {
                if isFollower { followers[name] = nil }
                return send(.describe(name))
            }
            if let sample = page.records.randomElement(using: &generator) { samples[name] = sample }
            if isFollower { followers[name] = page.next }
        }
    }
}

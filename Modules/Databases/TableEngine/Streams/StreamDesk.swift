import RowGroups
import StateMachines
import TableItems

/// Serves the requests for streams at one plane.
final class StreamDesk {
    private typealias Reply = Completion<StreamAnswer>

    /// The time after which a reader learns that the catalogue has forgotten or lost its stream.
    private static let cacheAge: Duration = .seconds(60)

    private let calls: Calls
    /// The streams that were found. Only a read uses it, which needs nothing that can change. Never iterated.
    private var known: [StreamName: (stream: TableStream, expiry: Instant)] = [:]

    init(_ calls: Calls) {
        self.calls = calls
    }

    func serve(_ request: StreamRequest, then reply: @escaping Completion<StreamAnswer>) {
        switch request {
        case .list(let table):
            list(table, else: reply) { reply(.success(.streams($0))) }
        case .describe(let name):
            find(name, else: reply) { stream in
                self.inspect(stream, else: reply) { .description(stream, $0.log.extent) }
            }
        case .seek(let name, let start):
            find(name, else: reply) { self.seek(start, in: $0, then: reply) }
        case .read(let name, let iterator, let limit):
            if let (stream, expiry) = known[name], calls.now < expiry {
                return read(stream, at: iterator, limit: limit, then: reply)
            }
            find(name, else: reply) { self.read($0, at: iterator, limit: limit, then: reply) }
        case .measure(let table):
            list(table, else: reply) { self.measure($0, then: reply) }
        case .purge(let table):
            list(table, else: reply) { self.purge($0, then: reply) }
        case .listCheckpoints(let table):
            calls.send(ListTriggers(table: table), to: StreamCheckpoint.group(of: table)) {
                reply($0.map { .checkpoints($0.map(\.checkpoint)) })
            }
        case .swapCheckpoint(let table, let name, let old, let new, let caller):
            swap(SwapCheckpoint(table: table, name: name, old: old, new: new), for: caller, then: reply)
        }
    }

    private func swap(_ step: SwapCheckpoint, for caller: TriggerCaller, then reply: @escaping Reply) {
        let group = StreamCheckpoint.group(of: step.table)
        calls.send(SwapOwnCheckpoint(swap: step, caller: caller), to: group) { result in
            reply(result.map { $0.creator.map(StreamAnswer.claimed) ?? .checkpoint($0.value) })
        }
    }

    private func list(_ table: String?, else reply: @escaping Reply, then next: @escaping ([TableStream]) -> Void) {
        calls.send(FindStreams(keys: StreamName.keys(of: table)), to: .catalogue) {
            $0.value(else: reply).map(next)
        }
    }

    /// Asks the catalogue itself, because consumers give a stream up for good if it is not found.
    private func find(_ name: StreamName, else reply: @escaping Reply, then next: @escaping (TableStream) -> Void) {
        calls.send(FindStreams(keys: KeyRange(prefix: name.key)), to: .catalogue) { [self] result in
            guard let found = result.value(else: reply) else { return }
            if known.count >= Table.countLimit { known = [:] }
            known[name] = found.first.map { ($0, calls.now.advanced(by: Self.cacheAge)) }
            if let stream = found.first { return next(stream) }
            reply(.failure(.failed(.refused(TableError(.notFound, "Requested resource not found: Stream not found")))))
        }
    }

    private func inspect(
        _ stream: TableStream, at time: UInt64? = nil, else reply: @escaping Reply,
        answer: @escaping (InspectLog.Answer) -> StreamAnswer
    ) {
        calls.send(InspectLog(stream: stream.id, time: time), to: stream.home) { reply($0.map(answer)) }
    }

    private func seek(_ start: StreamRequest.Start, in stream: TableStream, then reply: @escaping Reply) {
        switch start {
        case .oldest:
            inspect(stream, else: reply) { .iterator(StreamIterator(position: nil, time: $0.iterator.time)) }
        case .after(let position):
            inspect(stream, else: reply) { found in
                if position < found.log.extent.start { return .trimmed }
                if position > found.log.extent.end { return .beyondEnd }
                return .iterator(StreamIterator(position: position, time: found.iterator.time))
            }
        case .time(let time):
            inspect(stream, at: time, else: reply) { .iterator($0.iterator) }
        case .latest where stream.phase == .disabled:
            inspect(stream, else: reply) { .iterator($0.iterator) }
        case .latest:
            StreamBarrier(stream: stream.id, sharding: stream.sharding, calls: calls).flush { result in
                guard result.mapError(\.withoutEffect).value(else: reply) != nil else { return }
                self.inspect(stream, else: reply) { .iterator($0.iterator) }
            }
        }
    }

    private func read(_ stream: TableStream, at iterator: StreamIterator, limit: Int, then reply: @escaping Reply) {
        let account = calls.outputs.open()
        let step = ReadLog(stream: stream.id, iterator: iterator, limit: limit)
        Fetch(step, from: stream.home, for: account, through: calls).run { [calls] result in
            calls.outputs.close(account)
            switch result.value(else: reply) {
            case .page(let page): reply(.success(.page(stream, page)))
            case .trimmed: reply(.success(.trimmed))
            case .expired: reply(.success(.expired))
            case nil: break
            }
        }
    }

    private func purge(_ streams: [TableStream], then reply: @escaping Reply) {
        gatherAll(streams) {
            calls.send(ChangeLog(stream: $0.id, change: .purge), to: $0.home, then: $1)
        } then: {
            reply($0.map { _ in .streams(streams) })
        }
    }

    /// Takes one step at each group, however many streams there are.
    private func measure(_ streams: [TableStream], then reply: @escaping Reply) {
        let homes = streams.map(\.home).distinct
        let shards = streams.first { $0.phase != .disabled }?.sharding.shards ?? []
        gather(homes) {
            calls.send(ListLogs(), to: $0, then: $1)
        } then: { [calls] (logs: [Result<[StreamLog], Setback>]) in
            let silent = zip(homes, logs).filter { $0.1.setback != nil }.map(\.0)
            let extents = Dictionary(logs.flatMap { (try? $0.get()) ?? [] }.map { ($0.stream, $0.extent) }) { $1 }
            gatherAll(shards) {
                calls.send(ListOutboxes(), to: .shard($0), then: $1)
            } then: { (outboxes: Result<[[Outbox]], Setback>) in
                let bytes = try? Dictionary(
                    outboxes.get().joined().map { ($0.stream, $0.byteCount) }, uniquingKeysWith: &+)
                let sizes = streams.map { stream in
                    StreamSize(
                        stream: stream, log: silent.contains(stream.home) ? nil : extents[stream.id] ?? LogExtent(),
                        outboxBytes: bytes?[stream.id, default: 0])
                }
                reply(.success(.sizes(sizes)))
            }
        }
    }
}

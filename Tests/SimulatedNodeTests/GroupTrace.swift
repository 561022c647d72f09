import Causality
import Coordinator
import GroupKinds
import IdealComponents
import RedisCommands
import StateMachines
import TableItems

@testable import RowGroups
@testable import TableEngine

/// What the planes of three nodes do for databases and tables, as text. Their store answers at once.
///
/// Node `a` runs the databases, the catalogue and the lower half of the shards, and `b` the other shards.
final class GroupTrace: StoredTrace {
    private static let names = ["a", "b", "c"]

    var lines: [(who: String, what: String)] = []
    /// The calls to the store, each of which takes a round among the replicas.
    var rounds: Int = 0
    /// The bytes of the heads and pages that were written, which each replica logs.
    var storedBytes: Int = 0
    private let countsRows: Bool
    private var pages: [PageName: ByteBuffer] = [:]
    private var planes = (0..<3).map { GroupPlane(own: id($0), seed: UInt64($0)) }
    /// That of node `c`.
    private let tables = TablePlane(seed: 1)
    private var heads: [ByteBuffer: ByteBuffer] = [:]
    private var clients: [(GroupOutcome) -> Void] = []
    private var waiting: [(node: Int, effect: GroupEffect)] = []
    private let interpreters = GroupInterpreters(
        databases: DatabaseLimits(valueBytes: 100, time: .seconds(1), clocks: .stopped), scripts: { _, _ in .null })

    init(countsRows: Bool = true) {
        self.countsRows = countsRows
        let runners: @Sendable (ByteBuffer) -> [NodeID] = { group in
            if case .tables(.shard(32...)) = GroupKind(name: group) { [Self.id(1)] } else { [Self.id(0)] }
        }
        for node in 0..<3 { tell(node, .placementChanged(runners)) }
    }

    private static func id(_ node: Int) -> NodeID { NodeID(high: 1, low: UInt64(node)) }

    func send(_ command: String, of client: String, to node: Int) {
        var program = ByteBuffer()
        DatabaseStep(.call(.command(command.split(separator: " ").map(ByteBuffer.init(substring:)))), in: 0).encode(
            into: &program)
        lines.append(("\(client) → \(Self.names[node])", command))
        perform(GroupRequest(program: program, patience: .seconds(60)), on: DatabaseStep.groups[0], at: node) {
            [unowned self] outcome in
            let reply: Reply? =
                if case .done(let bytes) = outcome { try? StepOutput.all(in: bytes)[0].reply } else { nil }
            let text =
                switch reply {
                case .bulk(let bytes): String(buffer: bytes)
                case .integer(let number): "\(number)"
                default: "\(outcome)"
                }
            lines.append(("\(Self.names[node]) → \(client)", text))
        }
        settle()
    }

    func send(_ request: TableRequest, as text: String) {
        lines.append(("client → c", text))
        tell(.requested(request, client: 0))
        settle()
    }

    private func perform(
        _ request: GroupRequest, on group: ByteBuffer, at node: Int, then next: @escaping (GroupOutcome) -> Void
    ) {
        clients.append(next)
        tell(node, .requested(request, group: group, client: UInt64(clients.count - 1)))
    }

    private func tell(_ event: TableEvent) {
        var effects = Effects<TableEffect>()
        tables.receive(event, at: .zero, into: &effects)
        for effect in effects.takeAll() {
            switch effect {
            case .perform(let request, let group, let call):
                perform(request, on: group, at: 2) { [unowned self] in tell(.answered($0, call: call)) }
            case .reply(.success(.performed(_, let results)), _):
                lines.append(("c → client", Self.name(of: (try? results[0].get()) ?? results as Any)))
            default:
                lines.append(("c", "\(effect)"))
            }
        }
    }

    private func tell(_ node: Int, _ event: GroupEvent) {
        var effects = Effects<GroupEffect>()
        planes[node].receive(event, at: .zero, into: &effects)
        waiting += effects.takeAll().map { (node, $0) }
    }

    private func settle() {
        while !waiting.isEmpty {
            let (node, effect) = waiting.removeFirst()
            let own = Self.names[node]
            if case .store = effect { rounds += 1 }
            switch effect {
            case .reply(let outcome, let client):
                clients[Int(client)](outcome)
            case .ask(let question, let peer):
                let text =
                    if case .run(let attempt) = question.kind {
                        Self.name(of: attempt.program, in: question.group)
                    } else { Self.name(of: question.kind) }
                lines.append(("\(own) → \(Self.names[Int(peer.low)])", "\(text) in \(String(buffer: question.group))"))
                tell(Int(peer.low), .asked(question, by: GroupCaller(node: Self.id(node))))
            case .answer(let answer, let caller):
                lines.append(("\(own) → \(Self.names[Int(caller.node.low)])", Self.name(of: answer.kind)))
                tell(Int(caller.node.low), .answered(answer, by: Self.id(node)))
            case .run(var batch):
                if let headBytes = GroupKind(name: batch.group)?.headBytes { batch.limits.headBytes = headBytes }
                tell(node, .ran(run(batch, at: own)))
            case .store(.readHead, let group, let call, _):
                lines.append((own, "reads the head of \(String(buffer: group))"))
                tell(node, .stored(.read(heads[group]), call: call))
            case .store(.swapHead(let old, let new), let group, let call, _) where heads[group] == old:
                lines.append((own, "swaps the head of \(String(buffer: group))"))
                heads[group] = new
                storedBytes += new?.readableBytes ?? 0
                tell(node, .stored(.written, call: call))
            case .store(.writePage(let name, let bytes), _, let call, _):
                pages[name] = bytes
                storedBytes += bytes.readableBytes
                tell(node, .stored(.written, call: call))
            case .store(.deletePage(let name), _, let call, _):
                pages[name] = nil
                tell(node, .stored(.written, call: call))
            case .store(let call, _, _, _):
                lines.append((own, "\(call)"))
            }
        }
    }

    private func run(_ batch: GroupBatch, at node: String) -> BatchResult {
        batch.perform { [self] program, rows throws(GroupFailure) in
            let end = try interpreters.run(
                program, on: rows, of: GroupKind(name: batch.group), at: CommonTime(1_800_000_000_000))
            var text = "runs \(Self.name(of: program, in: batch.group))"
            if !end.awaited.isEmpty { text += ", which waits" }
            if countsRows, case .tables(.shard) = GroupKind(name: batch.group) {
                let census = try ShardCensus(of: rows)
                text += ": rows \(census.rows), intents \(census.intents), records \(census.records)"
            }
            lines.append((node, text))
            return end
        } load: { [pages] in
            pages[$0]
        }
    }

    private static func name(of value: Any) -> String { String("\(value)".prefix { $0 != "(" }) }

    private static func name(of program: ByteBuffer, in group: ByteBuffer) -> String {
        var rest = program
        if case .database = GroupKind(name: group),
            case .call(.command(let words)) = try? DatabaseStep(decoding: &rest).work
        {
            return String(buffer: words[0])
        }
        _ = TableInterpreter.readLimit(from: &rest)
        return (try? StepKind(rawValue: rest.unpack())).map { "\($0)" } ?? "?"
    }
}

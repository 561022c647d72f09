import Causality
import Coordinator
import RedisCommands
import RowGroups
import StateMachines
import Testing

/// A database of the atomic port at one node, with tiny pages in a store that answers at once.
final class TestDatabase {
    var time = CommonTime(TestKey.wall)
    var limits = DatabaseLimits(valueBytes: 1 << 20, time: .seconds(600))
    var options: DatabaseStep.Options = []
    /// Whether the store has room only in its reserve.
    var isFull = false
    private(set) var head: ByteBuffer?
    var pages: [PageName: ByteBuffer] = [:]
    private(set) var pagesRead = 0
    /// The published messages, as `channel payload`.
    var messages: [String] = []
    private var outcomes: [GroupOutcome?] = []
    private var plane: GroupPlane

    init(cacheBytes: Int = 8 << 20, programBytes: Int = GroupLimits().programBytes) {
        var limits = GroupLimits()
        limits.programBytes = programBytes
        (limits.headBytes, limits.pageBytes, limits.gapRows, limits.cacheBytes) = (256, 1024, 8, cacheBytes)
        plane = GroupPlane(own: .zero, limits: limits, seed: 1)
        tell(.placementChanged { _ in [.zero] })
    }

    /// Runs commands that are separated by commas, and returns the text of the last reply.
    @discardableResult
    func run(_ lines: String) -> String {
        lines.split(separator: ", ").map { run(arguments(String($0))).text() }.last ?? ""
    }

    @discardableResult
    func run(_ arguments: [ByteBuffer]) -> Reply { perform(.call(.command(arguments))) }

    @discardableResult
    func perform(_ work: DatabaseStep.Work) -> Reply { reply(to: send(work)) ?? .error("pending") }

    /// Sends a blocking command as a connection does, and returns the number of its request.
    func block(_ line: String) -> Int {
        let request = send(.call(.command(arguments(line))), patience: .seconds(9))
        guard let sequel = output(of: request)?.sequel, !sequel.isEmpty else { return request }
        return send(.call(.command(sequel)), patience: .seconds(9))
    }

    func reply(to request: Int) -> Reply? {
        if case .notApplied(let failure) = outcomes[request] { return .error("\(failure.kind)") }
        return output(of: request)?.reply
    }

    /// Returns `nil` if the request is refused.
    func answer(_ request: CopyRequest) -> CopyAnswer? {
        guard case .done(let bytes) = outcomes[send(request.encoded, patience: .zero)] else { return nil }
        return try? CopyAnswer(decoding: bytes)
    }

    /// All rows, as `key value` in hexadecimal digits.
    var rows: [String] {
        guard case .done(let text) = outcomes[send(ByteBuffer(), patience: .zero)] else { return ["failed"] }
        return String(buffer: text).split(separator: "\n").map(String.init)
    }

    private func output(of request: Int) -> StepOutput? {
        if case .done(let bytes) = outcomes[request] { try? StepOutput.all(in: bytes).first } else { nil }
    }

    private func send(_ work: DatabaseStep.Work, patience: Duration = .zero) -> Int {
        var program = ByteBuffer()
        DatabaseStep(work, in: 3, options: options).encode(into: &program)
        return send(program, patience: patience)
    }

    private func send(_ program: ByteBuffer, patience: Duration) -> Int {
        outcomes.append(nil)
        tell(
            .requested(
                GroupRequest(program: program, patience: patience), group: DatabaseStep.groups[3],
                client: UInt64(outcomes.count - 1)))
        return outcomes.count - 1
    }

    private func tell(_ first: GroupEvent) {
        var events = [first][...]
        var effects = Effects<GroupEffect>()
        while let event = events.popFirst() {
            plane.receive(event, at: .zero, into: &effects)
            for effect in effects.takeAll() {
                switch effect {
                case .reply(let outcome, let client):
                    outcomes[Int(client)] = outcome
                    messages +=
                        output(of: Int(client))?.messages.map {
                            "\(String(buffer: $0.channel)) \(String(buffer: $0.payload))"
                        } ?? []
                case .store(.swapHead, _, let number, reserve: nil) where isFull:
                    events.append(.stored(.failed(GroupFailure(.full, "no room"), isCertain: true), call: number))
                case .store(let call, _, let number, _): events.append(.stored(perform(call), call: number))
                case .run(let batch): events.append(.ran(batch.perform(interpreter: interpret, load: load)))
                case .ask, .answer: Issue.record("there is no other node")
                }
            }
        }
    }

    private func load(_ name: PageName) -> ByteBuffer? {
        pagesRead += 1
        return pages[name]
    }

    private func interpret(_ program: ByteBuffer, _ rows: GroupRows) throws(GroupFailure) -> ProgramEnd {
        guard program.readableBytes == 0 else {
            return try DatabaseRun.perform(program, on: rows, at: time, within: limits) { _, _ in .error("no Lua") }
        }
        func digits(_ bytes: ByteBuffer) -> String {
            bytes.readableBytesView.prefix(96).map { String(256 + Int($0), radix: 16).dropFirst() }.joined()
        }
        let all = try rows.rows(in: KeyRange(prefix: ByteBuffer()), limit: .max)
        return ProgramEnd(ByteBuffer(string: all.map { "\(digits($0.key)) \(digits($0.value))\n" }.joined()))
    }

    private func perform(_ call: StoreCall) -> StoreResult {
        switch call {
        case .readHead: return .read(head)
        case .readPage(let name, _): return .read(pages[name])
        case .listPages: return .listed(Array(pages.keys), next: nil)
        case .swapHead(_, let new): head = new
        case .writePage(let name, let bytes): pages[name] = bytes
        case .buryHead: break
        case .deletePage(let name): pages[name] = nil
        }
        return .written
    }
}

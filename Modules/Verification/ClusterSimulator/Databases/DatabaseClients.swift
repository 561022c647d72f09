import Histories
import RedisCommands
import RowGroups
import StateMachines

/// Clients that use one feature of the atomic Redis port, and judge its replies.
protocol DatabaseWorkload {
    func start()
    /// Judges what is stored in the end. It does not go on if it cannot read that.
    func audit(then next: @escaping () -> Void)
}

/// The way of each ``DatabaseWorkload`` to the databases, and the first rule that one has found broken.
final class DatabaseClients {
    enum Outcome: Equatable {
        case reply(Reply)
        case notApplied
        case unknown
    }

    let nodes: TableNodes
    var generator: SeededGenerator
    var isStopped: Bool = false
    private(set) var marks: GroupMarks = GroupMarks()
    private let upkeep: UpkeepNodes
    private var breach: (violation: Violation, time: Int64)?

    init(of nodes: TableNodes, beside upkeep: UpkeepNodes, seed: UInt64) {
        self.nodes = nodes
        self.upkeep = upkeep
        generator = SeededGenerator(seed: seed)
    }

    static func words(_ line: String) -> [ByteBuffer] { line.split(separator: " ").map(ByteBuffer.init(substring:)) }

    func expect(_ holds: Bool, _ rule: Invariant, _ otherwise: @autoclosure () -> String) {
        if !holds, breach == nil { breach = (Violation(rule, otherwise()), nodes.cluster.now) }
    }

    func judge(before end: Int64) throws(Violation) {
        if let breach, breach.time < end { throw breach.violation }
    }

    /// Takes turns until the clients are stopped, whether or not the earlier ones have ended.
    func repeatedly(_ turn: @escaping () -> Void) {
        nodes.cluster.after(generator.logUniform(1_000_000...3_000_000_000)) { [unowned self] in
            guard !isStopped else { return }
            turn()
            repeatedly(turn)
        }
    }

    /// Sends one command, or several as a transaction.
    func send(
        _ lines: String..., to database: Int = 0, patience: Duration = .zero, then next: @escaping (Outcome) -> Void
    ) {
        let calls = lines.map { Program.Step.command(Self.words($0)) }
        send(
            calls.count == 1 ? .call(calls[0]) : .transaction(calls, watching: [], stamps: []), to: database,
            patience: patience, then: next)
    }

    func send(
        _ work: DatabaseStep.Work, to database: Int = 0, patience: Duration = .zero,
        then next: @escaping (Outcome) -> Void
    ) {
        var program = ByteBuffer()
        DatabaseStep(work, in: database).encode(into: &program)
        let request = GroupRequest(program: program, isRead: generator.chance(1, in: 2), patience: patience)
        perform(request, on: database) { [unowned self] outcome in
            switch outcome {
            case .notApplied: next(.notApplied)
            case .unknown: next(.unknown)
            case .done(let bytes):
                guard let output = try? StepOutput.all(in: bytes).first else {
                    preconditionFailure("the output of \(work) is malformed")
                }
                if case .error(let text) = output.reply { expect(false, .goodput, "a command fails: \(text)") }
                if output.hasWritten { upkeep.noteChange(of: DatabaseStep.groups[database]) }
                next(.reply(output.reply))
            }
        }
    }

    /// Sends a request to any node. If that dies, the client gives up after some time.
    func perform(_ request: GroupRequest, on database: Int, then next: @escaping (GroupOutcome) -> Void) {
        var rest: ((GroupOutcome) -> Void)? = { [unowned self] outcome in
            if case .done = outcome { marks.done += 1 }
            if case .unknown = outcome { marks.unknown += 1 }
            next(outcome)
        }
        nodes.cluster.after(10 * FaultInjector.second) {
            rest.take()?(.unknown(GroupFailure(.unavailable, "no reply")))
        }
        guard let node = nodes.cluster.tableNodes.randomElement(using: &generator) else { return }
        nodes.cluster.perform(request, on: DatabaseStep.groups[database], at: node) { rest.take()?($0) }
    }
}

extension Reply {
    /// The numbers among its strings, at any depth.
    var numbers: [Int] {
        switch self {
        case .bulk(let bytes): Int(String(buffer: bytes)).map { [$0] } ?? []
        case .array(let all), .set(let all): all.flatMap(\.numbers)
        default: []
        }
    }
}

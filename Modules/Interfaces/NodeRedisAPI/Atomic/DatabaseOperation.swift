import NIOCore
import RedisCommands
import RowGroups
import StateMachines

/// What a command of the atomic port does with its database.
final class DatabaseOperation {
    private(set) var step: DatabaseStep
    /// The encoded step.
    private(set) var program: ByteBuffer = ByteBuffer()
    /// Whether it may write.
    let isWrite: Bool
    /// The arguments of each of its calls as the client has sent them, for the slow log.
    var commands: [[ByteBuffer]] = []
    /// How long it may wait for a value.
    var patience: Duration?
    /// How long it may take besides, if not as long as the node's other requests.
    var timeout: Duration?
    /// Makes the command's reply from that of the step.
    var assemble: ((Reply) -> Reply)?
    /// Makes the command's next round from the reply of the step, or from its error.
    var next: ((Reply) -> Command)?

    init(_ step: DatabaseStep, isWrite: Bool) {
        (self.step, self.isWrite) = (step, isWrite)
        replace(work: step.work)
    }

    /// Whether it is sent alone, and later commands wait for it.
    var isBarrier: Bool { patience != nil || next != nil }

    /// What it waits for beyond its timeout.
    var endurance: GroupRequest.Endurance { patience != nil ? .outage : timeout == nil ? .busyRunner : .nothing }

    var isScript: Bool {
        if case .call(.script) = step.work { true } else { false }
    }

    /// The name of its command, for the log.
    var name: String {
        switch step.work {
        case .transaction: "EXEC"
        case .watch: "WATCH"
        case .sizes, .waiters: "INFO"
        case .events: "CONFIG"
        // FLUSHALL has rounds without a command of their own.
        case .call, .clear, .expire: commands.first?.first?.keyword.uppercased() ?? "FLUSHALL"
        }
    }

    var isFlush: Bool {
        if case .call(.command(let arguments)) = step.work { arguments[0].keyword == "flushdb" } else { false }
    }

    func replace(work: DatabaseStep.Work) {
        (step.work, program) = (work, ByteBuffer(capacity: 256))
        step.encode(into: &program)
    }

    /// Marks the step if it may store what an earlier write has returned. Sidekiq moves due jobs in this way.
    func noteTaken(byteCount: Int) {
        // Shorter replies are the IDs that producers get.
        guard isWrite, patience == nil, byteCount >= 64, program.readableBytes <= byteCount + 512 else { return }
        step.options.insert(.holdsJob)
        replace(work: step.work)
    }

    func command(after reply: Reply) -> Command { next?(reply) ?? .reply(assemble?(reply) ?? reply) }

    /// Returns the error for a request without an output.
    func error(for failure: GroupFailure, isUncertain: Bool) -> Reply {
        if isUncertain, isWrite { return Reply(.uncertain, "outcome unknown: \(failure.reason)") }
        guard isUncertain || failure.isTransient else { return Reply(.refused, "not applied: \(failure.reason)") }
        // For the same reason as in `KeyOperation`.
        guard !isScript else { return .error("LOADING not applied: \(failure.reason)") }
        return Reply(failure.kind == .busy ? .tryAgain : .clusterDown, "not applied: \(failure.reason)")
    }
}

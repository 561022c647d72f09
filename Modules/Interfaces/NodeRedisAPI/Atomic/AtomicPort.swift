import Coordinator
import KeyQueries
import NIOCore
import NodeGate
import RedisCommands
import StateMachines
import Synchronization

/// What the connections of a node's atomic port share. Thread-safe.
///
/// The ports of all members act as one server. They tell each other what is not in a database by *notices*, which
/// travel like published messages.
final class AtomicPort: Sendable {
    /// The channel of a notice. Its message is a packed reply, except for a line.
    enum Notice: String {
        case monitor, line, unblock, slowCommand, slowSetting, slowReset

        var channel: ByteBuffer { ByteBuffer(string: rawValue) }

        func message(_ content: Reply = .null) -> ChannelMessage {
            ChannelMessage(channel: channel, payload: content.packed, for: .atomicPorts)
        }
    }

    /// The time after which a monitor repeats its notice. The commands are reported for three times as long.
    static let monitorInterval: TimeAmount = .seconds(1)

    let gate: Gate
    let timeout: Duration
    let slowLog: SlowLog = SlowLog()
    /// The monitors at this node, as subscribers of ``Notice/line``.
    let monitors: SubscriptionTable
    /// A random number before the IDs of its clients, so that those of two nodes differ.
    let firstClientID: Int = .random(in: 0..<1 << 20) << 32
    private let wallClock: @Sendable () -> UInt64
    private let monitoredUntil: Atomic<UInt64> = Atomic(0)
    /// What ends the wait of each blocked client.
    private let blocked: Mutex<[Int: @Sendable (Reply) -> Void]> = Mutex([:])

    init(behind gate: Gate, monitors: SubscriptionTable, wallClock: @escaping @Sendable () -> UInt64) {
        (self.gate, self.monitors, self.wallClock) = (gate, monitors, wallClock)
        timeout = .nanoseconds(gate.writeTerms().timeout)
    }

    var blockedCount: Int { blocked.withLock { $0.count } }

    func noteBlocked(_ client: Int, until unblock: (@Sendable (Reply) -> Void)?) {
        blocked.withLock { $0[client] = unblock }
    }

    /// Takes a notice, and returns the number of the clients that it concerns.
    func receive(_ notice: ChannelMessage) -> Int {
        var content: [Reply] { (try? Reply(unpacking: notice.payload))?.elements ?? [] }
        switch Notice(rawValue: String(buffer: notice.channel)) {
        case .monitor:
            monitoredUntil.store((NIODeadline.now() + 3 * Self.monitorInterval).uptimeNanoseconds, ordering: .relaxed)
        case .line: return monitors.deliver(notice)
        case .unblock:
            guard case .integer(let client) = content.first, let reply = content.last,
                let unblock = blocked.withLock({ $0.removeValue(forKey: client) })
            else { break }
            unblock(reply)
            return 1
        case .slowCommand: slowLog.add(notice.payload.detached)
        case .slowSetting: slowLog.change(content)
        case .slowReset: slowLog.reset()
        case nil: break
        }
        return 0
    }

    // MARK: After a step

    /// Publishes the messages of some steps in their order, and puts the numbers of subscribers into their replies.
    func publishMessages(
        of outputs: [StepOutput], in database: Int, by caller: Requester?,
        completion: @escaping @Sendable ([StepOutput]) -> Void
    ) {
        let state: Mutex<(outputs: [StepOutput], open: Int)> = Mutex(
            (outputs, outputs.reduce(0) { $0 + $1.messages.count }))
        for (index, output) in outputs.enumerated() {
            for message in output.messages {
                let own = ChannelMessage(channel: message.channel, payload: message.payload, in: database, by: caller)
                gate.relay(own) { result in
                    let counted: [StepOutput]? = state.withLock { state in
                        if let call = message.call {
                            state.outputs[index].reply.set(element: call, to: Reply(published: result))
                        }
                        state.open -= 1
                        return state.open == 0 ? state.outputs : nil
                    }
                    counted.map(completion)
                }
            }
        }
    }

    /// Tells monitors and slow logs about a step.
    func record(_ output: StepOutput, of operation: DatabaseOperation, by client: @autoclosure () -> Client) {
        for command in output.scriptCommands { report(command, in: operation.step.database, from: "lua") }
        for (command, time) in zip(operation.commands, output.microseconds) where slowLog.takes(microseconds: time) {
            gate.relay(
                Notice.slowCommand.message(
                    SlowLog.entry(for: command, of: client(), microseconds: time, at: wallClock()))
            ) { _ in }
        }
    }

    // MARK: Monitors

    var isMonitored: Bool {
        let end: UInt64 = monitoredUntil.load(ordering: .relaxed)
        return end != 0 && NIODeadline.now().uptimeNanoseconds < end
    }

    /// Sends a command to all monitors: at most 64 KiB of it, and never a token.
    func report(_ arguments: [ByteBuffer], in database: Int, from origin: String) {
        let (now, name): (UInt64, String) = (wallClock(), arguments[0].keyword)
        var line: ByteBuffer = ByteBuffer(
            string: "\(now / 1000).\(String(1000 + now % 1000).dropFirst())000 [\(database) \(origin)]")
        let login: Int? = name == "auth" || name == "hello" ? arguments.firstIndex { $0.keyword == "auth" } : nil
        for (index, argument) in arguments.enumerated() where line.readableBytes < 64 << 10 {
            line.write(quoted: index > login ?? .max ? ByteBuffer(string: "(redacted)") : argument, byteLimit: 64 << 10)
        }
        gate.relay(ChannelMessage(channel: Notice.line.channel, payload: line, for: .atomicPorts)) { _ in }
    }
}

extension Reply {
    /// Creates the reply to a `PUBLISH` whose transaction has been applied, and must not be repeated.
    fileprivate init(published result: Result<Int, RequestFailure>) {
        self =
            switch result {
            case .success(let count): .integer(count)
            case .failure(let failure):
                Reply(.uncertain, "the transaction was applied, but its message was not published: \(failure)")
            }
    }

    fileprivate mutating func set(element index: Int, to new: Reply) {
        guard elements.indices.contains(index) else { return }
        var all: [Reply] = exchange(&self, with: .null).elements
        all[index] = new
        self = .array(all)
    }
}

extension ByteBuffer {
    private static let escapes: [UInt8: String] = [7: "a", 8: "b", 9: "t", 10: "n", 13: "r", 34: "\"", 92: "\\"]

    /// Adds a blank and an argument, as `redis-cli` would read it.
    fileprivate mutating func write(quoted argument: ByteBuffer, byteLimit: Int) {
        writeString(" \"")
        for byte in argument.readableBytesView {
            guard readableBytes < byteLimit else {
                writeString("...")
                break
            }
            let escape: String? =
                Self.escapes[byte]
                ?? ((32..<127).contains(byte) ? nil : "x" + String(256 + Int(byte), radix: 16).dropFirst())
            if let escape { writeString("\\" + escape) } else { writeInteger(byte) }
        }
        writeString("\"")
    }
}

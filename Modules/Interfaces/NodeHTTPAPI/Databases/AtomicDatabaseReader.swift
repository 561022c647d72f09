import Coordinator
import NIOCore
import NIOHTTP1
import NodeGate
import RedisCommands
import RowGroups
import StateMachines

typealias RedisReply = RedisCommands.Reply

/// Runs commands that only read on a database of the atomic port, through the gate.
struct AtomicDatabaseReader {
    struct Command {
        let arguments: [ByteBuffer]

        init(_ name: String, _ operands: ByteBuffer..., options: [String] = []) {
            arguments = [ByteBuffer(string: name)] + operands + options.map { ByteBuffer(string: $0) }
        }

        /// Creates the command that returns the bytes of a string, or the number of a collection's elements.
        init(sizeOf key: ByteBuffer, _ kind: ValueKind) {
            switch kind {
            case .string, .unknown: self.init("strlen", key)
            case .hash: self.init("hlen", key)
            case .list: self.init("llen", key)
            case .set: self.init("scard", key)
            case .sortedSet: self.init("zcard", key)
            case .stream: self.init("xlen", key)
            }
        }
    }

    let number: Int
    let gate: Gate
    let client: RequestContext
    /// The event loop of the client's connection, to which its waiting line belongs.
    let eventLoop: any EventLoop

    /// Runs commands in one atomic step, and returns a reply for each.
    func run(_ commands: [Command]) async throws -> [RedisReply] {
        guard !commands.isEmpty else { return [] }
        let replies: [RedisReply] = try await run(
            .transaction(commands.map { .command($0.arguments) }, watching: [], stamps: [])
        ).parts
        guard replies.count == commands.count else { throw Self.unreadable }
        return replies
    }

    func run(_ work: DatabaseStep.Work) async throws -> RedisReply {
        var program: ByteBuffer = ByteBuffer()
        DatabaseStep(work, in: number, options: [.readOnly, .brief]).encode(into: &program)
        let timeout: Duration = .nanoseconds(gate.writeTerms().timeout)
        let request: GroupRequest = GroupRequest(program: program, isRead: true, timeout: timeout)
        let result: Result<GroupOutcome, GateRefusal> = try await withCallback { done in
            eventLoop.execute {
                do throws(GateRefusal) {
                    try gate.perform(
                        request, on: DatabaseStep.groups[number],
                        as: ClientOperation(.get, of: .atomicDatabase(number)), in: client
                    ) { done(.success($0)) }
                } catch {
                    done(.failure(error))
                }
            }
        }
        switch try result.get() {
        case .done(let output):
            guard let step = try? StepOutput.all(in: output).first else { throw Self.unreadable }
            return step.reply
        case .notApplied(let failure), .unknown(let failure):
            switch failure.kind {
            case .tooLarge: throw Problem(.payloadTooLarge, "too-large", failure.reason)
            case .invalid: throw Problem(.badRequest, "invalid", failure.reason)
            case .busy: throw Problem(.serviceUnavailable, "busy", failure.reason)
            case .damaged, .full: throw Problem(.serviceUnavailable, "storage", failure.reason)
            case .unavailable, .expired, .withdrawn: throw Problem(.serviceUnavailable, "unavailable", failure.reason)
            }
        }
    }

    private static let unreadable: Problem = Problem(
        .internalServerError, "unexpected-answer", "the answer of the node that runs this database cannot be read")
}

extension RedisReply {
    /// The elements of an aggregate.
    var parts: [RedisReply] {
        switch self {
        case .array(let parts), .map(let parts), .set(let parts), .pairs(let parts): parts
        default: []
        }
    }

    /// All strings and scores in it.
    var strings: [ByteBuffer] {
        switch self {
        case .bulk(let bytes): [bytes]
        case .status(let text), .decimal(let text): [ByteBuffer(string: text)]
        case .double(let score): [ByteBuffer(string: Int(exactly: score)?.description ?? score.description)]
        default: parts.flatMap(\.strings)
        }
    }

    var wholeNumber: Int? { if case .integer(let number) = self { number } else { nil } }
    /// What a reply to `TYPE` names; `nil` if the key does not exist.
    var namedKind: ValueKind? { strings.first.flatMap { ValueKind(rawValue: String(buffer: $0)) } }
    /// The seconds in a reply to `PTTL`, rounded up.
    var secondsLeft: Int? { wholeNumber.flatMap { $0 < 0 ? nil : $0 / 1000 + ($0 % 1000).signum() } }

    /// Returns the reply, unless it is an error.
    func checked() throws(Problem) -> RedisReply {
        guard case .error(let text) = self else { return self }
        guard text.hasPrefix("WRONGTYPE") else { throw Problem(.badRequest, "invalid", text) }
        throw Problem(.serviceUnavailable, "busy", "the key has changed its type during the read: read it again")
    }
}

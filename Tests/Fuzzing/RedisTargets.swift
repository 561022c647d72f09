import ClusterMessages
import ConnectionAdmission
import Coordinator
import FoundationEssentials
import NodeControl
import RedisCommands
import StateMachines

@testable import NodeRedisAPI

extension FuzzTarget {
    private static let wall: UInt64 = 1_800_000_000_000

    /// What a client of Redis sends: the protocol, and the arguments of the commands.
    static func redis() throws -> FuzzTarget {
        let cases: [[[ByteBuffer]]] = try redisCases()
        let inline: [ByteBuffer] = [ByteBuffer(string: "\u{3}SET a \"x\\r\\x41\"\r\nSET 'it\\'s' b\nGET a\n")]
        let arrays: [ByteBuffer] = cases.map { commands in
            encoded { stream in
                stream.writeInteger(UInt8(40))
                for command in commands { Reply.array(command.map(Reply.bulk)).encode(as: .resp2, into: &stream) }
            }
        }
        let api: RedisAPI = RedisAPI(service: SilentNode(), connections: ConnectionBudget(limit: 1)) { wall }
        return FuzzTarget(seeds: inline + arrays) { input in
            var stream: ByteBuffer = input
            guard let size = stream.readInteger(as: UInt8.self) else { return }
            let whole: [[ByteBuffer]] = commands(in: [stream])
            require(whole == commands(in: stream.pieces(of: Int(size) + 1)), "the commands depend on the reads")
            let endpoint: Endpoint = Endpoint(host: "client")
            var session: Session = Session(of: Client(id: 1, from: endpoint, to: endpoint), at: api, visitor: nil)
            for arguments in whole {
                if case .reply(let reply) = session.interpret(arguments) { write(reply) }
            }
        }
    }

    /// Commands on a value, the stored form of collections, and the programs and replies that nodes exchange.
    static func redisValues() throws -> FuzzTarget {
        let cases: [[[ByteBuffer]]] = try redisCases()
        var (stored, replies): ([ByteBuffer], [Reply]) = ([], [])
        for commands in cases {
            var state: ProgramState = emptyState
            replies.append(.array(run(commands, on: &state)))
            guard let value = state.value,
                let kind = ValueKind.allCases.firstIndex(of: ValueKind(contentType: value.contentType))
            else { continue }
            stored.append(value.bytes.after(UInt8(kind)))
        }
        // Inline commands have no lengths that a mutation would have to keep right.
        let scripts: [ByteBuffer] = cases.map { commands in
            ByteBuffer(string: commands.map { $0.map { "'\($0.text)'" }.joined(separator: " ") + "\n" }.joined())
        }
        let readers: [[ByteBuffer]] = commands(in: [
            ByteBuffer(
                string: "INCRBYFLOAT k 1\nHGETALL k\nHINCRBY k a 1\nLRANGE k 0 -1\nRPUSH k a\nSMEMBERS k\nSADD k a\n"
                    + "ZRANGE k 0 -1 WITHSCORES\nZINCRBY k 1 a\n")
        ])
        return FuzzTarget(oneOf: [
            FuzzTarget(seeds: scripts) { input in
                var state: ProgramState = emptyState
                _ = run(commands(in: [input]), on: &state)
            },
            // A client of HTTP can store any bytes with the media type of a collection.
            FuzzTarget(seeds: stored) { input in
                var bytes: ByteBuffer = input
                guard let index = bytes.readInteger(as: UInt8.self) else { return }
                let kind: ValueKind = ValueKind.allCases[Int(index) % ValueKind.allCases.count]
                var state: ProgramState = emptyState
                state.value = ProgramState.Value(bytes, contentType: kind.contentType)
                _ = run(readers, on: &state)
            },
            FuzzTarget(seeds: cases.prefix(8).map { Program($0.map(Program.Step.command)).encoded() }) { input in
                guard let program = try? Program(decoding: input) else { return }
                require(program.encoded() == input, "\(program) has two encodings")
                var state: ProgramState = emptyState
                _ = try? program.run(on: &state) { _, _ in .null }
            },
            FuzzTarget(seeds: replies.map(\.packed)) { input in
                guard let reply = try? Reply(unpacking: input) else { return }
                require(reply.packed == input, "\(reply) has two encodings")
                write(reply)
            },
        ])
    }

    private static var emptyState: ProgramState { ProgramState(nil, wall: wall, valueByteLimit: 4096) }

    private static func run(_ commands: [[ByteBuffer]], on state: inout ProgramState) -> [Reply] {
        commands.compactMap { arguments in
            guard let reply = ValueCommand.named(arguments[0].keyword)?.run(arguments, on: &state) else { return nil }
            write(reply)
            return reply
        }
    }

    private static func write(_ reply: Reply) {
        for version in [ProtocolVersion.resp2, .resp3] { _ = encoded { reply.encode(as: version, into: &$0) } }
    }

    /// Returns the commands before the first violation of the protocol.
    private static func commands(in pieces: [ByteBuffer]) -> [[ByteBuffer]] {
        var parser: CommandParser = CommandParser(argumentLimit: 64, byteLimit: 2048)
        var commands: [[ByteBuffer]] = []
        do {
            for piece in pieces {
                parser.append(piece)
                while let command = try parser.next() { commands.append(command) }
            }
        } catch {}
        return commands
    }

    /// Returns the commands of the unit tests' cases, in groups that are short enough to run quickly.
    private static func redisCases() throws -> [[[ByteBuffer]]] {
        var groups: [[[ByteBuffer]]] = []
        for folder in ["Tests/RedisCommandsTests/Cases", "Tests/NodeRedisAPITests/Cases"] {
            for name in try FileManager.default.contentsOfDirectory(atPath: folder).sorted() {
                let text: String = try String(contentsOfFile: "\(folder)/\(name)", encoding: .utf8)
                for block in text.split(separator: "\n##") {
                    let lines: [[ByteBuffer]] = block.split(separator: "\n").flatMap { line -> [[ByteBuffer]] in
                        guard let arrow = line.firstRange(of: " => ") else { return [] }
                        return commands(in: [ByteBuffer(string: line[..<arrow.lowerBound] + "\n")])
                    }
                    // The first command of a case usually creates its value.
                    groups += stride(from: 1, to: lines.count, by: 5).map { [lines[0]] + lines[$0...].prefix(5) }
                }
            }
        }
        return groups
    }
}

/// A node that never answers. A session only interprets commands, and its connection would perform them.
private final class SilentNode: NodeService {
    let valueByteLimit: Int = 4096

    func perform(_: KeyRequest, via _: RequestInterface, completion _: @escaping @Sendable (KeyResponse) -> Void) {}
    func list(_: ListRequest, completion _: @escaping @Sendable (ListResponse) -> Void) {}
    func clusterStatus(completion _: @escaping @Sendable (ClusterStatus) -> Void) {}
    func ringStatus(completion _: @escaping @Sendable (RingStatus) -> Void) {}
    func locate(_: ByteBuffer, completion _: @escaping @Sendable (KeyLocation) -> Void) {}
    func explain(_: ByteBuffer, completion _: @escaping @Sendable (KeyExplanation) -> Void) {}
    func plan(_: PlanRequest, completion _: @escaping @Sendable (MembershipAnswer) -> Void) {}
    func commit(_: CommitRequest, completion _: @escaping @Sendable (MembershipAnswer) -> Void) {}
    func repair(_: RepairRequest, completion _: @escaping @Sendable (RepairStatus) -> Void) {}
    func quarantine(_: QuarantineRequest, completion _: @escaping @Sendable (QuarantinePage) -> Void) {}
    func readiness(completion _: @escaping @Sendable (Readiness) -> Void) {}
}

import Causality
import Coordinator
import NIOCore
import RedisCommands
import StateMachines

/// The state of a connection that commands can change. It turns the arguments of each command into a ``Command``.
struct Session {
    /// The number of the connection, which is unique within the process.
    let id: Int
    /// The address and port that the client has connected to.
    let endpoint: Endpoint
    let valueByteLimit: Int
    /// Whether every write is atomic, and every read strict.
    let isStrict: Bool
    /// Returns the time in milliseconds since 1970.
    let wallClock: @Sendable () -> UInt64

    var version = ProtocolVersion.resp2
    var clientName: String?
    /// Whether the client has named StackExchange.Redis as its library.
    var isStackExchange = false
    var hasQuit = false
    /// Whether the client has sent `MULTI`, and not yet ended the transaction.
    var isInTransaction = false

    /// Returns what has to be done for a command. The first argument is its name.
    mutating func interpret(_ arguments: [ByteBuffer]) -> Command {
        do throws(CommandError) {
            let keyword = arguments[0].keyword
            if let reply = try rejectTransaction(at: keyword) { return .reply(reply) }
            guard let name = CommandName(rawValue: keyword) else {
                throw Omission.byCommand[keyword].map { .unsupported(keyword, $0) } ?? .unknownCommand(arguments)
            }
            guard name.arity < 0 ? arguments.count >= -name.arity : arguments.count == name.arity else {
                throw .argumentCount(of: keyword)
            }
            return try command(name, arguments)
        } catch {
            return .reply(.error(error.text))
        }
    }

    /// Rejects `MULTI`, and all commands up to the end of its transaction. Clients send them without waiting for the
    /// error, and would report that a transaction has failed although each of its writes has taken effect.
    private mutating func rejectTransaction(at keyword: String) throws(CommandError) -> Reply? {
        guard isInTransaction || keyword == "multi" else { return nil }
        switch keyword {
        case "multi":
            isInTransaction = true
            throw .unsupported(keyword, .transactions)
        case "exec":
            isInTransaction = false
            throw CommandError("Transaction discarded because of previous errors.", code: "EXECABORT")
        case "discard":
            isInTransaction = false
            return .ok
        case "quit", "reset":
            return nil
        default:
            throw CommandError("the command was not executed, because it follows MULTI. Send DISCARD to continue")
        }
    }

    private mutating func command(_ name: CommandName, _ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        switch name {
        case .get: try read(.value, of: arguments[1])
        case .getrange: try read(.range(integer(arguments[2]), integer(arguments[3])), of: arguments[1])
        case .mget: try read(.value, ofEach: arguments, as: .array)
        case .strlen: try read(.length, of: arguments[1])
        case .exists: try read(.exists, ofEach: arguments, as: .sum)
        case .type: try read(.type, of: arguments[1])
        case .ttl: try read(.timeToLive(.seconds), of: arguments[1])
        case .pttl: try read(.timeToLive(.milliseconds), of: arguments[1])
        case .expiretime: try read(.expiryTime(.seconds), of: arguments[1])
        case .pexpiretime: try read(.expiryTime(.milliseconds), of: arguments[1])
        case .siblings: try read(.siblings, of: arguments[1])

        case .set: try set(arguments)
        case .setex: try set(arguments, as: name, expiring: .ex)
        case .psetex: try set(arguments, as: name, expiring: .px)
        case .mset: try setSeveral(arguments)
        case .setnx: try update(arguments[1], replacement(by: arguments[2]), if: .absent, returning: .changed)
        case .getset:
            try update(arguments[1], replacement(by: arguments[2]), returning: .oldValue, fallback: .withoutMajority)
        case .append: try update(arguments[1], .append(value(arguments[2])), returning: .integer)
        case .setrange: try setRange(arguments)

        case .incr: try update(arguments[1], .increment(1), returning: .integer)
        case .decr: try update(arguments[1], .increment(-1), returning: .integer)
        case .incrby: try update(arguments[1], .increment(Int64(integer(arguments[2]))), returning: .integer)
        case .decrby: try decrement(arguments)
        case .incrbyfloat: try update(arguments[1], .add(value(arguments[2])), returning: .real)

        case .del, .unlink: try delete(arguments)
        case .getdel: try update(arguments[1], .delete, returning: .oldValue, fallback: .withoutMajority)
        case .delifeq: try update(arguments[1], .delete, if: .equals(value(arguments[2])), returning: .changed)

        case .getex: try getAndExpire(arguments)
        case .expire: try expire(arguments, as: name, .ex)
        case .pexpire: try expire(arguments, as: name, .px)
        case .expireat: try expire(arguments, as: name, .exat)
        case .pexpireat: try expire(arguments, as: name, .pxat)
        case .persist: try update(arguments[1], .expire(.never), returning: .changed, fallback: .withoutMajority)

        case .scan: try Scan.command(arguments, options: readOptions)
        case .dbsize: .query(.size)
        case .info: .query(.info(ServerInfo.Section.named(arguments.dropFirst().map(\.keyword))))
        case .ping: .reply(try ping(arguments))
        case .echo: .reply(.bulk(arguments[1]))
        case .hello: .reply(try hello(arguments))
        case .auth: .reply(try authenticate(arguments.dropFirst()))
        case .select: .reply(try select(arguments[1]))
        case .quit: .reply(quit())
        case .reset: .reply(reset())
        case .client: .reply(try client(arguments))
        case .command: .reply(try describeCommands(arguments))
        case .cluster: try cluster(arguments)
        case .readonly, .readwrite: .reply(.ok)
        }
    }
}

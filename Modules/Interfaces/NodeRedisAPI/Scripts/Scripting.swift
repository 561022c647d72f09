import KeyQueries
import NIOCore
import NodeGate
import RedisCommands
import RedisScripts

/// The arguments of `EVAL` and its variants, and `SCRIPT`.
///
/// A script travels to its key's proposer as its source, so only the node that the client talks to has to know it.
/// If that node does not, it asks the other members first.
struct Scripting {
    private static let digestLength = 40
    private static let noScript = CommandError("No matching script. Please use EVAL.", code: "NOSCRIPT")

    let cache: KnownScripts

    /// `EVAL source count [key …] [argument …]`, `EVALSHA digest count …`, and their forms that only read
    func script(_ name: CommandName, _ arguments: [ByteBuffer]) throws(CommandError) -> Program.Script {
        let isByDigest = name == .evalsha || name == .evalshaReadOnly
        guard !isByDigest || arguments[1].readableBytes == Self.digestLength else { throw Self.noScript }
        let keys = try Self.keys(in: arguments)
        if !isByDigest { _ = try load(arguments[1]) }
        guard let source = isByDigest ? source(named: arguments[1]) : arguments[1] else { throw Self.noScript }
        return Program.Script(
            source: source, keys: keys, arguments: Array(arguments[(3 + keys.count)...]),
            isReadOnly: name == .evalReadOnly || name == .evalshaReadOnly)
    }

    /// Returns the keys among the arguments of `EVAL` or a variant.
    static func keys(in arguments: [ByteBuffer]) throws(CommandError) -> [ByteBuffer] {
        let count = try arguments[2].integer()
        guard count <= arguments.count - 3 else {
            throw CommandError("Number of keys can't be greater than number of args")
        }
        guard count >= 0 else { throw CommandError("Number of keys can't be negative") }
        return Array(arguments[3..<3 + count])
    }

    /// Returns the digests that a command names, and that this node does not know.
    func unknownDigests(in arguments: [ByteBuffer], of name: CommandName) -> ArraySlice<ByteBuffer> {
        switch name {
        case .evalsha, .evalshaReadOnly: arguments[1...1].filter(isUnknown)[...]
        case .script where arguments[1].keyword == "exists": arguments[2...].filter(isUnknown)[...]
        default: []
        }
    }

    /// Returns the rounds that ask the members for some scripts, and then go on with a command. If one does not answer,
    /// the client may get `NOSCRIPT`, as after a restart of Redis.
    func fetch(_ digests: ArraySlice<ByteBuffer>, then next: @escaping (inout Session) -> Command) -> Command {
        guard let digest = digests.first else { return .query(.resume(next)) }
        let query = Command.Query.poll(.script(digest: ByteBuffer(string: String(buffer: digest).lowercased()))) {
            // A source is stored under the digest that it really has.
            for answer in $0.answers.values {
                if let source = answer.entries?.first?.name { _ = try? load(source) }
            }
            return fetch(digests.dropFirst(), then: next)
        }
        return .query(query)
    }

    /// `SCRIPT`
    func manage(_ arguments: [ByteBuffer], for caller: Requester?) throws(CommandError) -> Command {
        switch (arguments[1].keyword, arguments.count) {
        case ("load", 3):
            return .reply(.string(try load(arguments[2])))
        case ("exists", 3...):
            return .reply(.array(arguments[2...].map { .flag(source(named: $0) != nil) }))
        case ("flush", _):
            guard arguments.count == 2 || arguments.count == 3 && ["async", "sync"].contains(arguments[2].keyword)
            else { throw CommandError("SCRIPT FLUSH only support SYNC|ASYNC option") }
            guard caller?.isUnlimited != false else {
                throw CommandError(
                    "all clients share the scripts, so only an administrator flushes them", code: "NOPERM")
            }
            cache.removeAll()
            return .query(.poll(.flushScripts) { _ in .reply(.ok) })
        case ("kill", 2):
            // A script ends by itself at its limit, and holds up only its own key.
            throw CommandError("No scripts in execution right now.", code: "NOTBUSY")
        default:
            return .reply(try CommandName.script.help(arguments))
        }
    }

    /// Remembers a source if it compiles, and returns its digest.
    private func load(_ source: ByteBuffer) throws(CommandError) -> String {
        let digest = try RedisInterpreter.digest(of: source)
        guard cache.source(of: digest) != source else { return digest }
        try RedisInterpreter.check(source)
        cache.insert(source, as: digest)
        return digest
    }

    private func isUnknown(_ digest: ByteBuffer) -> Bool {
        source(named: digest) == nil && digest.readableBytes == Self.digestLength
            && digest.readableBytesView.allSatisfy { Character(Unicode.Scalar($0)).isHexDigit }
    }

    private func source(named digest: ByteBuffer) -> ByteBuffer? {
        digest.readableBytes == Self.digestLength ? cache.source(of: String(buffer: digest).lowercased()) : nil
    }
}

extension Program.Script {
    /// Whether it is refused for its keys. One that publishes may have channels among them, and is ended only if it
    /// uses a second key.
    var hasSeveralKeys: Bool { keys.contains { $0 != keys[0] } && !mayPublish }
}

extension Refusal {
    static let scriptWithSeveralKeys = Refusal(
        "a script with several keys",
        because: "this port changes only one key atomically. Keep the data in one key, such as a hash"
            + Omission.atomicPort,
        code: .severalKeys)
}

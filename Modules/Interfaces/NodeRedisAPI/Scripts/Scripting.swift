import NIOCore
import RedisCommands
import RedisScripts

/// The arguments of `EVAL` and its variants, and `SCRIPT`.
///
/// A script travels to its key's proposer as its source, so only the node that the client talks to has to know it.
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

    /// `SCRIPT`
    func manage(_ arguments: [ByteBuffer]) throws(CommandError) -> Reply {
        switch (arguments[1].keyword, arguments.count) {
        case ("load", 3):
            return .string(try load(arguments[2]))
        case ("exists", 3...):
            return .array(arguments[2...].map { .flag(source(named: $0) != nil) })
        case ("flush", _):
            guard arguments.count == 2 || arguments.count == 3 && ["async", "sync"].contains(arguments[2].keyword)
            else { throw CommandError("SCRIPT FLUSH only support SYNC|ASYNC option") }
            cache.removeAll()
            return .ok
        case ("kill", 2):
            // A script ends by itself at its limit, and holds up only its own key.
            throw CommandError("No scripts in execution right now.", code: "NOTBUSY")
        default:
            return try CommandName.script.help(arguments)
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

    private func source(named digest: ByteBuffer) -> ByteBuffer? {
        digest.readableBytes == Self.digestLength ? cache.source(of: String(buffer: digest).lowercased()) : nil
    }
}

extension Program.Script {
    /// Whether it is refused for its keys. One that publishes may have channels among them, and is ended only if it uses
    /// a second key.
    var hasSeveralKeys: Bool { keys.contains { $0 != keys[0] } && !mayPublish }
}

extension Refusal {
    static let scriptWithSeveralKeys = Refusal(
        "a script with several keys",
        because: "Toystore changes only one key atomically. Keep the data in one key, such as a hash",
        code: .severalKeys)
}

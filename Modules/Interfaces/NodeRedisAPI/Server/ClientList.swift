import NIOCore
import RedisCommands
import Synchronization

/// The clients that are connected to this node's Redis port. Thread-safe.
final class ClientList: Sendable {
    private let clients = Mutex<[Int: Client]>([:])

    var count: Int { clients.withLock { $0.count } }

    var lines: [String] { clients.withLock { $0.values.map(\.line) } }

    func insert(_ client: Client) {
        clients.withLock { $0[client.id] = client }
    }

    /// Replaces the entry of a client, unless it has gone.
    func update(_ client: Client) {
        clients.withLock { if $0[client.id] != nil { $0[client.id] = client } }
    }

    func remove(_ client: Client) {
        clients.withLock { $0[client.id] = nil }
    }

    /// Returns the reply to the options of `CLIENT LIST [TYPE type | ID id …]`.
    func reply(to options: ArraySlice<ByteBuffer>) throws(CommandError) -> Reply {
        let isWanted = try Self.selection(options)
        let all = clients.withLock { Array($0.values) }
        return .text(all.sorted { $0.id < $1.id }.map(\.line).filter(isWanted).joined())
    }

    /// Returns the test for the lines that these options select. Other members send only the lines of their clients.
    static func selection(_ options: ArraySlice<ByteBuffer>) throws(CommandError) -> (String) -> Bool {
        switch (options.first?.keyword, options.last) {
        case (nil, _):
            return { _ in true }
        case ("type", let type?) where options.count == 2:
            guard ["normal", "master", "replica", "slave", "pubsub"].contains(type.keyword) else {
                throw CommandError("Unknown client type '\(type.excerpt)'")
            }
            return { line in
                let fields: [Substring] = line.split(separator: " ")
                return type.keyword == (fields.contains("flags=P") ? "pubsub" : "normal")
            }
        case ("id", _) where options.count > 1:
            let ids = Set(options.dropFirst().map(\.decimal))
            guard !ids.contains(nil) else { throw CommandError("Invalid client ID") }
            return { line in ids.contains(Int(line.dropFirst("id=".count).prefix { $0 != " " })) }
        default:
            throw .syntax
        }
    }
}

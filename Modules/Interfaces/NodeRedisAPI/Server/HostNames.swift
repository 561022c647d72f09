import KeyQueries
import NIOCore
import NodeGate
import StateMachines
import Synchronization

/// The host names that the members advertise. A client of Redis Cluster checks their certificates against these, but
/// the membership has only their addresses. Thread-safe.
final class HostNames: Sendable {
    /// How long the names are used without asking the members again, in milliseconds.
    private static let lifetime: UInt64 = 10_000

    /// The name of this node; `nil` if it advertises an address.
    let own: String?
    private let known = Mutex<(names: [String: String], asked: UInt64)>(([:], 0))

    init(advertising host: String?) {
        let isAddress = host.map { $0.contains(":") || (try? SocketAddress(ipAddress: $0, port: 0)) != nil }
        own = isAddress == false ? host : nil
    }

    /// Returns the command that goes on with the names by the IDs of their members, at a time in milliseconds since
    /// 1970. A member that does not answer keeps the name that it had.
    func command(for members: [String], at now: UInt64, then next: @escaping ([String: String]) -> Command) -> Command {
        let (names, asked) = known.withLock { $0 }
        guard now >= asked + Self.lifetime else { return next(names) }
        let query = Command.Query.poll(.host) { result in
            var names = names.filter { members.contains($0.key) }
            for (node, answer) in result.answers {
                names[node.description] = answer.entries?.first.map { String(buffer: $0.name) }
            }
            self.known.withLock { [names] in $0 = (names, now) }
            return next(names)
        }
        return .query(query)
    }
}

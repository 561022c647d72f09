import NIOCore
import NIOPosix
import Synchronization

/// Resolves the host of one connection with ``NameLookups``. NIO's own resolver has one queue for each event loop, in
/// which a slow name delays all others.
final class ConnectionResolver: Resolver, Sendable {
    private let name: String
    private let lookups: NameLookups
    private let ticket: UInt64
    private let answer: EventLoopPromise<[SocketAddress]>
    private let abandoned = Atomic(false)

    /// Begins to look up a name.
    init(of name: String, with lookups: NameLookups = .shared, on eventLoop: any EventLoop) {
        let answer = eventLoop.makePromise(of: [SocketAddress].self)
        self.name = name
        self.lookups = lookups
        self.answer = answer
        // Always in a later turn of the loop, because the completion must not run code that uses the lookups.
        ticket = lookups.ask(for: name) { addresses in eventLoop.execute { answer.succeed(addresses) } }
    }

    /// Whether the connection has given up before the name server answered.
    var isAbandoned: Bool { abandoned.load(ordering: .relaxed) }

    func initiateAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        addresses(of: .inet, port: port)
    }

    func initiateAAAAQuery(host: String, port: Int) -> EventLoopFuture<[SocketAddress]> {
        addresses(of: .inet6, port: port)
    }

    func cancelQueries() {
        guard lookups.withdraw(ticket, from: name) else { return }
        abandoned.store(true, ordering: .relaxed)
        answer.succeed([])
    }

    private func addresses(of family: NIOBSDSocket.ProtocolFamily, port: Int) -> EventLoopFuture<[SocketAddress]> {
        answer.futureResult.map { addresses in
            addresses.filter { $0.protocol == family }.map { address in
                var address = address
                address.port = port
                return address
            }
        }
    }
}

import CPlatformCalls
import Dispatch
import NIOCore
import StateMachines
import Synchronization

/// Resolves host names, each on a thread of its own, so that a slow name does not delay others.
///
/// The system's lookup blocks, and cannot be cancelled. So there is at most one for each name, which all callers share,
/// and a caller that gives up only withdraws from it. If all have given up, the answer is kept for the next caller:
/// otherwise, a name server that is slower than their time limit would never be heard.
package final class NameLookups: Sendable {
    typealias Completion = @Sendable ([SocketAddress]) -> Void

    /// The lookups of this process.
    package static let shared = NameLookups(lookUp: systemAddresses)

    /// The most names that are looked up at a time, and the most answers that are kept. On Linux, Dispatch has this
    /// many threads for the serial queues of one quality of service.
    static let nameLimit = 255
    private static let addressLimit: Int = 64
    /// How long an answer is kept.
    private static let lifetime = TimeAmount.seconds(10)

    private struct State {
        /// The callers that wait for each name that is being looked up, by their tickets.
        var waiting: [String: [UInt64: Completion]] = [:]
        var unclaimed: [String: (addresses: [SocketAddress], until: NIODeadline)] = [:]
        var lastTicket: UInt64 = 0
    }

    private let state = Mutex(State())
    private let lookUp: @Sendable (String) -> [SocketAddress]

    package init(lookUp: @escaping @Sendable (String) -> [SocketAddress]) {
        self.lookUp = lookUp
    }

    /// The number of names that are being looked up.
    var count: Int { state.withLock { $0.waiting.count } }

    /// Returns the addresses of a host, with port 0, in the system's order. There are none if its name does not
    /// resolve, or if the task is cancelled.
    package func addresses(of host: String) async -> [SocketAddress] {
        if let address = try? SocketAddress(ipAddress: host, port: 0) { return [address] }
        let (answers, continuation) = AsyncStream.makeStream(of: [SocketAddress].self)
        let ticket = ask(for: host) { continuation.yield($0) }
        defer { withdraw(ticket, from: host) }
        for await addresses in answers { return addresses }
        return []
    }

    /// Returns an endpoint for each address of a host, or for a random choice if it has more than 64.
    ///
    /// A connection takes the first address that answers. With one name for all members of a group, that is the
    /// machine's own, which the system sorts first (RFC 3484, rule 9). So whoever looks for members has to ask all.
    package func endpoints(of endpoint: Endpoint, within timeout: Duration) async throws(ConnectionCloseReason)
        -> [Endpoint]
    {
        if endpoint.isAddress { return [endpoint] }
        let found: [SocketAddress]? = await withTaskGroup(of: [SocketAddress]?.self) { group in
            group.addTask { await self.addresses(of: endpoint.host) }
            group.addTask {
                // It throws only if it is cancelled, once the name server has answered.
                try? await Task.sleep(for: timeout)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        guard let found else { throw .slowNameServer(for: endpoint.host) }
        var seen: Set<String> = []
        let hosts: [String] = found.compactMap(\.hostWithZone).filter { seen.insert($0).inserted }
        guard !hosts.isEmpty else { throw .unknownHost(endpoint.host) }
        return (hosts.count > Self.addressLimit ? hosts.shuffled() : hosts).prefix(Self.addressLimit).map {
            Endpoint(host: $0, port: endpoint.port)
        }
    }

    /// Returns the endpoints of several hosts, in their order. A name that does not resolve in time has none.
    package func endpoints(ofEach hosts: [Endpoint], within timeout: Duration) async -> [[Endpoint]] {
        await withTaskGroup(of: (Int, [Endpoint]).self) { group in
            for (index, host) in hosts.enumerated() {
                group.addTask { (index, (try? await self.endpoints(of: host, within: timeout)) ?? []) }
            }
            return await group.reduce(into: hosts.map { _ in [] }) { $0[$1.0] = $1.1 }
        }
    }

    /// Passes the addresses of a name to `completion`, on any thread, and returns a ticket to withdraw with. The
    /// completion must not use this object.
    func ask(for name: String, _ completion: @escaping Completion) -> UInt64 {
        state.withLock { state in
            state.lastTicket += 1
            if let answer = state.unclaimed.removeValue(forKey: name), answer.until > .now() {
                completion(answer.addresses)
            } else if state.waiting[name] != nil || state.waiting.count < Self.nameLimit {
                if state.waiting[name] == nil { startLookup(of: name) }
                state.waiting[name, default: [:]][state.lastTicket] = completion
            } else {
                completion([])
            }
            return state.lastTicket
        }
    }

    /// Makes sure that a completion is not called after this returns. Returns whether it was still waiting.
    @discardableResult
    func withdraw(_ ticket: UInt64, from name: String) -> Bool {
        state.withLock { $0.waiting[name]?.removeValue(forKey: ticket) != nil }
    }

    private func finish(_ name: String, with addresses: [SocketAddress]) {
        state.withLock { state in
            let completions = state.waiting.removeValue(forKey: name) ?? [:]
            for completion in completions.values { completion(addresses) }
            guard completions.isEmpty else { return }
            let now = NIODeadline.now()
            state.unclaimed = state.unclaimed.filter { $0.value.until > now }
            if state.unclaimed.count < Self.nameLimit { state.unclaimed[name] = (addresses, now + Self.lifetime) }
        }
    }

    private func startLookup(of name: String) {
        // With the default quality of service, lookups that hang would take the threads of other queues, such as the
        // log's.
        DispatchQueue(label: "toystore.lookup", qos: .userInitiated).async {
            self.finish(name, with: self.lookUp(name))
        }
    }

    @Sendable private static func systemAddresses(of name: String) -> [SocketAddress] {
        typealias Search = (name: String, addresses: [SocketAddress])
        var search: Search = (name, [])
        withUnsafeMutablePointer(to: &search) {
            toystore_resolve(name, $0) { context, version4, version6 in
                guard let search = context?.assumingMemoryBound(to: Search.self) else { return }
                let name: String = search.pointee.name
                if let version4 { search.pointee.addresses.append(SocketAddress(version4.pointee, host: name)) }
                if let version6 { search.pointee.addresses.append(SocketAddress(version6.pointee, host: name)) }
            }
        }
        return search.addresses
    }
}

extension SocketAddress {
    /// The IP address. A link-local one cannot be reached without its zone.
    fileprivate var hostWithZone: String? {
        guard case .v6(let own) = self, toystore_zone(own.address) != 0 else { return Endpoint(self)?.host }
        return Endpoint(self).map { "\($0.host)%\(toystore_zone(own.address))" }
    }
}

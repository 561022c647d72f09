import NIOCore
import RPC
import StateMachines

/// The IP addresses of this node. They are fixed for the life of the process, even if they were given as names.
///
/// The gossip compares addresses as text, so each has its canonical form, in which the system reports the senders of
/// datagrams.
struct OwnAddress: Sendable {
    /// The address on which the node listens.
    let bound: String
    /// The address at which other nodes reach it.
    let advertised: String
    /// The name from which `advertised` comes, if any.
    private let name: String?

    /// Returns the address on which to listen.
    static func bound(to host: String) async throws(StartFailure) -> String {
        if let address = await addresses(of: host).first { return address }
        guard !Task.isCancelled else { throw .cancelled }
        throw .configuration("the host \"\(host)\" cannot be resolved; use an IP address, or a name that resolves")
    }

    /// Finds the address to advertise. If `host` is a name that does not resolve yet, waits until it does, because the
    /// names of containers often appear only after their start.
    init(bound: String, advertising host: String, observers: NodeObservers) async throws(StartFailure) {
        guard !host.isEmpty, host.utf8.allSatisfy({ $0 > UInt8(ascii: " ") && $0 != 0x7f }) else {
            throw .configuration("\"\(host)\" is not the name of a host")
        }
        var progress = StartProgress(observers: observers)
        var addresses = await Self.addresses(of: host)
        while addresses.isEmpty {
            guard !Task.isCancelled else { throw .cancelled }
            progress.waits(for: .ownName(host))
            // Nothing reports that a name has appeared, so it is looked up again. The pause grows.
            try? await Task.sleep(for: progress.pause(isFormingCluster: false))
            addresses = await Self.addresses(of: host)
        }
        guard let advertised = Self.choose(among: addresses, boundTo: bound) else {
            throw .configuration(
                "this node would advertise \(addresses[0]), but listens on \(bound), which has the other IP version; set --host to :: to listen on both, or advertise another address"
            )
        }
        self.bound = bound
        self.advertised = advertised
        name = Self.literal(host) == nil ? host : nil
    }

    /// Returns the address to advertise, or `nil` if a node that listens on `bound` cannot be reached at any of them.
    static func choose(among addresses: [String], boundTo bound: String) -> String? {
        if addresses.contains(bound) { return bound }
        if bound == "::" { return addresses.first }
        // Other machines reach a loopback address only through a proxy, which may have either IP version.
        return addresses.first { $0.contains(":") == bound.contains(":") }
            ?? (LoopbackCheck.isLoopback(bound) ? addresses.first : nil)
    }

    /// Returns whether a node that listens on a host cannot be reached at another, as far as that is known without
    /// resolving names.
    static func isMismatch(listening host: String, advertising other: String) -> Bool {
        guard let bound = literal(host), let advertised = literal(other) else { return false }
        return choose(among: [advertised], boundTo: bound) == nil
    }

    /// Warns if the advertised name stands for other addresses than at the start, and again every ten minutes. Returns
    /// when the task is cancelled.
    ///
    /// A name server may still have the address of a container's predecessor when the node starts. Such a node works
    /// and is ready, but no other can reach it.
    func watch(reportingTo observers: NodeObservers) async {
        guard let name else { return }
        var pause = Duration.seconds(1)
        var reported: Instant?
        while (try? await Task.sleep(for: pause)) != nil {
            pause = min(pause + .seconds(1), .seconds(30))
            let addresses = await Self.addresses(of: name)
            if addresses.contains(advertised) {
                reported = nil
            } else if !addresses.isEmpty, reported.map({ $0.advanced(by: .seconds(600)) <= Clock.now() }) ?? true {
                reported = Clock.now()
                observers.log?.noteMovedName(name, from: advertised, to: addresses)
            }
        }
    }

    private static func addresses(of host: String) async -> [String] {
        if let address = literal(host) { return [address] }
        return await NameLookups.shared.addresses(of: host).compactMap { Endpoint($0)?.host }
    }

    static func literal(_ host: String) -> String? {
        guard let address = try? SocketAddress(ipAddress: host, port: 0) else { return nil }
        // The zone of a link-local address is not part of the canonical form.
        return Endpoint(address).map { $0.host + host.drop { $0 != "%" } }
    }
}

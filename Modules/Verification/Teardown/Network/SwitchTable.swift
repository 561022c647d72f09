/// What a switch knows of its hosts and links.
struct SwitchTable: Sendable {
    /// The direction from one host to another.
    struct Link: Hashable, Sendable {
        let sender: Int
        let receiver: Int
    }

    /// A host and the descriptor that reads what it sends, and writes what it receives.
    struct Port: Equatable, Sendable {
        let host: Int
        let descriptor: Int32
    }

    /// The ports, in the order in which they were added.
    private(set) var ports: [Port] = []
    private var receivers: [IPv4Address: Port] = [:]
    /// Only links whose rules have an effect.
    private var rules: [Link: LinkRules] = [:]
    /// Whether the switch ends.
    var isClosed = false

    /// Adds a host.
    mutating func add(_ port: Port, at address: IPv4Address) {
        ports.append(port)
        receivers[address] = port
    }

    /// Replaces the address of a host.
    mutating func move(_ host: Int, to address: IPv4Address) {
        guard let port = ports.first(where: { $0.host == host }) else { return }
        receivers = receivers.filter { $0.value != port }
        receivers[address] = port
    }

    /// Sets the rules of a link.
    mutating func set(_ rules: LinkRules, of link: Link) {
        self.rules[link] = rules == .none ? nil : rules
    }

    /// Returns the port of the host that has an address.
    func receiver(at address: IPv4Address) -> Port? { receivers[address] }

    /// Returns the rules of a link, or `nil` if they have no effect.
    func rules(of link: Link) -> LinkRules? { rules.isEmpty ? nil : rules[link] }
}

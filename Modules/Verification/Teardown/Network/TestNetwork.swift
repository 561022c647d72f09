/// The network between the hosts of a run, and between them and the clients.
///
/// Faults change the ``LinkRules`` of single directions. Whatever the network has created, such as interfaces, ends
/// with the process of the run, however that ends.
protocol TestNetwork: AnyObject, Sendable {
    /// The kinds of rules that have an effect here. On loopback addresses there are none.
    var capabilities: Set<LinkCapability> { get }

    /// Adds a host, and returns its address and first port.
    func add(_ host: Int) async throws -> (address: String, port: Int)

    /// Returns the command with which a program runs on a host: the given one, preceded by whatever enters its network.
    func command(_ command: NodeCommand, on host: Int) -> NodeCommand

    /// Sets the rules for packets from one host to another. Clients have the number ``clients``.
    func setRules(_ rules: LinkRules, from sender: Int, to receiver: Int)

    /// Gives a host another address, for the next start of its node. `nil` is an address that no host has had yet.
    /// Another host that has this address must get a new one first.
    func move(_ host: Int, to address: String?) async throws -> String
}

extension TestNetwork {
    /// The number that stands for all clients in ``setRules(_:from:to:)``.
    static var clients: Int { -1 }
}

/// A kind of ``LinkRules``.
enum LinkCapability: CaseIterable, Sendable {
    case blocking, resetting, loss, duplication, delay
}

/// What happens to the packets from one host to another.
struct LinkRules: Equatable, Sendable {
    /// Whether UDP datagrams are dropped.
    var blocksDatagrams = false
    /// Whether TCP segments are dropped.
    var blocksConnections = false
    /// Whether TCP segments are answered with a reset.
    var resetsConnections = false
    /// The probability with which a packet is lost.
    var loss = 0.0
    /// The probability with which a packet arrives twice.
    var duplication = 0.0
    /// The probability with which a packet is delayed, so that later ones overtake it.
    var delayed = 0.0
    /// The longest delay, in nanoseconds. Each order of magnitude from 100 µs on is equally likely.
    var longestDelay: Int64 = 0
    /// The time that every packet takes besides, in nanoseconds.
    var latency: Int64 = 0

    /// Rules that let every packet pass.
    static var none: LinkRules { LinkRules() }

    /// Rules that let no packet pass.
    static var blocked: LinkRules { LinkRules(blocksDatagrams: true, blocksConnections: true) }
}

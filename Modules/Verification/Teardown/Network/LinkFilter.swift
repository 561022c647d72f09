import StateMachines

/// What a switch does with a packet.
enum PacketFate: Equatable, Sendable {
    /// The packet is dropped, because its protocol is blocked.
    case block
    /// The packet is dropped, and its sender gets a ``ConnectionReset``.
    case reset
    /// The packet is lost by chance.
    case lose
    /// The packet arrives after this delay, in nanoseconds, and once more after the delay of the copy if there is one.
    case forward(delay: Int64, copyDelay: Int64?)
}

/// Decides what happens to packets, given the rules of their link and a seed.
struct LinkFilter: Sendable {
    /// The shortest delay, in nanoseconds.
    private static let shortestDelay: Int64 = 100_000

    private var generator: SeededGenerator

    /// Creates a filter whose decisions depend on the seed, the packets and the rules.
    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
    }

    /// Decides what happens to the next packet of a link.
    ///
    /// A block takes precedence over resets. Packets that are neither TCP nor UDP are blocked if both of these are.
    mutating func decide(_ transport: PacketHeader.Transport, under rules: LinkRules) -> PacketFate {
        switch transport {
        case .tcp where rules.blocksConnections, .udp where rules.blocksDatagrams,
            .other where rules.blocksConnections && rules.blocksDatagrams:
            return .block
        case .tcp where rules.resetsConnections: return .reset
        default: break
        }
        if happens(rules.loss) { return .lose }
        let delay = rules.latency + delay(under: rules)
        return .forward(
            delay: delay, copyDelay: happens(rules.duplication) ? rules.latency + self.delay(under: rules) : nil)
    }

    private mutating func delay(under rules: LinkRules) -> Int64 {
        guard happens(rules.delayed), rules.longestDelay > 0 else { return 0 }
        return min(
            generator.logUniform(Self.shortestDelay...max(rules.longestDelay, Self.shortestDelay)), rules.longestDelay)
    }

    private mutating func happens(_ probability: Double) -> Bool {
        probability > 0 && generator.unit() < probability
    }
}

import StateMachines

/// Which packets between hosts a partition blocks. The clients still reach all nodes.
struct Partition: Equatable, Sendable {
    /// The hosts on the first side. All others, and those that are added later, are on the other.
    var side: Set<Int>
    /// A host that reaches both sides.
    var bridge: Int?
    /// Whether only packets from the first side to the other are blocked.
    var isOneWay = false
    /// Whether datagrams still arrive.
    var isOnlyForConnections = false

    /// Returns whether packets from one host to another are blocked.
    func blocks(from sender: Int, to receiver: Int) -> Bool {
        guard side.contains(sender) != side.contains(receiver), sender != bridge, receiver != bridge else {
            return false
        }
        return !isOneWay || side.contains(sender)
    }

    /// The rules for packets from one host to another.
    func rules(from sender: Int, to receiver: Int) -> LinkRules {
        guard blocks(from: sender, to: receiver) else { return .none }
        return LinkRules(blocksDatagrams: !isOnlyForConnections, blocksConnections: true)
    }
}

// In a plan, a partition is the first side and a number: bit 0 for one way, bit 1 for connections only, and from bit 8
// on the bridge, counted from 1.
extension Partition {
    /// The partition of a planned fault.
    init(_ fault: PlannedFault) {
        side = Set(fault.hosts)
        isOneWay = fault.parameter & 1 != 0
        isOnlyForConnections = fault.parameter & 2 != 0
        let number = Int(fault.parameter >> 8)
        bridge = number > 0 ? number - 1 : nil
    }

    /// Draws the hosts and the parameter of a planned fault: halves, one host alone, random groups, or halves with a
    /// bridge.
    static func draw(hosts: Int, using generator: inout SeededGenerator) -> (hosts: [Int], parameter: Int64) {
        var order = Array(0..<hosts)
        order.shuffle(using: &generator)
        var parameter: Int64 = 0
        let side: [Int]
        switch generator.below(4) {
        case 0:
            side = Array(order.prefix(1))
        case 1:
            side = Array(order.prefix(max(hosts / 2, 1)))
        case 2:
            side = Array(order.prefix(1 + Int(generator.below(UInt64(max(hosts - 1, 1))))))
        default:
            side = Array(order.prefix(max(hosts / 2, 1)))
            parameter = Int64((order.last ?? 0) + 1) << 8
        }
        if generator.chance(1, in: 3) { parameter |= 1 }
        if generator.chance(1, in: 4) { parameter |= 2 }
        return (side.sorted(), parameter)
    }
}

import Gossip
import NodeRequests
import SimulatedNode
import StateMachines

extension FaultInjector {
    /// Ends processes, and restarts them at other addresses.
    mutating func move(_ world: World) {
        var hosts = world.hosts.filter { !$0.isClone && !$0.isGone }
        hosts.shuffle(using: &generator)
        let kind = generator.below(5)
        switch kind {
        case 0: hosts = Array(hosts.prefix(1))
        case 1: hosts = Array(hosts.prefix(1 + Int(generator.below(UInt64(hosts.count)))))
        case 2: break
        default: hosts = Array(hosts.prefix(2))
        }
        var ports = hosts.map(\.address.port)
        if kind == 3 {
            ports.reverse()
        } else {
            for place in ports.indices where kind != 4 || place == 0 {
                world.directory.lastPort += 1
                ports[place] = world.directory.lastPort
            }
            if kind == 4, hosts.count == 2 {
                // The second host takes over the address of the first.
                ports[1] = hosts[0].address.port
            }
        }
        world.marks.count(kind == 2 ? .moveOfAll : kind == 3 ? .swappedAddresses : .move)
        for host in hosts {
            world.end(host, by: .kill)
        }
        world.move(Array(zip(hosts, ports)).map { (host: $0, port: $1) })
    }

    /// Ends running nodes that are isolated for good: while they were paused or their connections were stalled, all
    /// other nodes have moved. Neither side knows an address of the other until an operator restarts the node with
    /// current seeds. Being one of these seeds does not help it, unless another node still starts with them.
    func endIsolatedNodes(in world: World) {
        guard world.directory.hasMoved else { return }
        let membership = world.mergedMembership
        // A removed node that is down connects nobody, because it may refuse to start.
        let hosts = world.hosts.filter { host in
            !host.isGone && !host.isClone && (host.node != nil || membership.map { isRemoved(host, in: $0) } != true)
        }
        let seeds = world.currentSeeds
        func knows(_ host: SimulatedHost, _ other: SimulatedHost) -> Bool {
            guard let node = host.node else { return seeds.contains(other.address) }
            return host.seeds.contains(other.address) || node.view.addresses(of: other.id).contains(other.address)
        }
        func group(of first: SimulatedHost) -> Set<Int> {
            var (met, next) = (Set<Int>(), [first])
            while let host = next.popLast() {
                guard met.insert(host.index).inserted else { continue }
                next += hosts.filter { !met.contains($0.index) && (knows(host, $0) || knows($0, host)) }
            }
            return met
        }
        let largest = hosts.filter { seeds.contains($0.address) }.map(group).max { $0.count < $1.count } ?? []
        for host in hosts where host.node != nil && !largest.contains(host.index) {
            world.end(host, by: .kill)
        }
    }
}

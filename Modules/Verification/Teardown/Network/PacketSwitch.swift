import Dispatch
import Synchronization

/// Forwards IP packets between hosts, and applies the ``LinkRules`` of each direction.
///
/// Each host has a descriptor that reads and writes whole packets, such as a TUN device. One thread handles all of
/// them. It ends with the switch, and then closes the descriptors.
final class PacketSwitch: Sendable {
    /// What the thread shares with the callers.
    final class Control: Sendable {
        let table = Mutex(SwitchTable())
        /// Changes with the table, so that the thread notices it without a lock.
        let version = Atomic(0)
        let counts = Mutex(PacketCounts())

        func change(_ body: (inout SwitchTable) -> Void) {
            table.withLock { body(&$0) }
            version.add(1, ordering: .releasing)
        }
    }

    private let control = Control()

    /// Starts a switch without hosts. The seed determines its random decisions.
    init(seed: UInt64) {
        // A serial queue of its own, which has a thread as long as its only task runs.
        DispatchQueue(label: "toystore.packet-switch", qos: .userInteractive).async { [control] in
            var forwarder = PacketForwarder(control, seed: seed)
            forwarder.run()
        }
    }

    deinit {
        control.change { $0.isClosed = true }
    }

    /// How many packets were handled until now.
    var counts: PacketCounts { control.counts.withLock { $0 } }

    /// Adds a host. The switch closes the descriptor, which must not block.
    func add(_ host: Int, at address: IPv4Address, descriptor: Int32) {
        control.change { $0.add(SwitchTable.Port(host: host, descriptor: descriptor), at: address) }
    }

    /// Replaces the address of a host. Packets to the old one are dropped, unless another host gets it.
    func move(_ host: Int, to address: IPv4Address) {
        control.change { $0.move(host, to: address) }
    }

    /// Sets the rules of a direction, from the next packet on. Packets that are held back still arrive.
    func setRules(_ rules: LinkRules, from sender: Int, to receiver: Int) {
        control.change { $0.set(rules, of: SwitchTable.Link(sender: sender, receiver: receiver)) }
    }
}

import CTunDevice
import Glibc
import StateMachines
import Synchronization

/// A network in which each host has a network namespace, and all packets pass through a ``PacketSwitch``.
///
/// It needs the ``Sandbox``. The clients are in the main namespace. Each host has a TUN device, which is created there,
/// so that the program keeps its descriptor, and then moved into the namespace of the host.
final class SwitchedNetwork: TestNetwork {
    private struct State {
        var addresses: [Int: IPv4Address] = [:]
        /// How many addresses were given to hosts.
        var addressCount: UInt32 = 0
    }

    /// The first port of every host.
    private static let port = 7400
    /// The largest packet, in bytes. The cost of a packet hardly depends on its size.
    private static let packetLimit = 16_000
    private static let clientAddress = IPv4Address(10, 77, 0, 1)
    /// The addresses of hosts begin after this one, and end with the network 10.77.0.0/16.
    private static let firstAddress = IPv4Address(10, 77, 1, 0)
    private static let addressLimit: UInt32 = 0xfe00

    private let packetSwitch: PacketSwitch
    private let state = Mutex(State())

    let capabilities = Set(LinkCapability.allCases)

    /// Creates the network and the interface of the clients. The seed determines which packets are lost, duplicated and
    /// delayed.
    init(seed: UInt64) async throws {
        packetSwitch = PacketSwitch(seed: seed)
        let device = "clients"
        // The network of an earlier run in this process may be about to close its device.
        let descriptor = try await Self.openDevice(device, within: .seconds(5))
        packetSwitch.add(Self.clients, at: Self.clientAddress, descriptor: descriptor)
        try await IPCommand.run(Self.configuration(of: device, Self.clientAddress), for: device)
    }

    /// How many packets were handled until now.
    var counts: PacketCounts { packetSwitch.counts }

    func add(_ host: Int) async throws -> (address: String, port: Int) {
        let name = Self.name(of: host)
        let address = try newAddress(for: host)
        let descriptor = try await Self.openDevice(name)
        do {
            try await IPCommand.run(["netns add \(name)", "link set dev \(name) netns \(name)"], for: name)
            try await IPCommand.run(
                ["link set dev lo up"] + Self.configuration(of: name, address), for: name, in: Self.namespace(of: host))
        } catch {
            close(descriptor)
            throw error
        }
        packetSwitch.add(host, at: address, descriptor: descriptor)
        return (address.description, Self.port)
    }

    func command(_ command: NodeCommand, on host: Int) -> NodeCommand {
        NodeCommand(
            program: "/usr/bin/env",
            arguments: ["nsenter", "--net=\(Self.namespace(of: host))", "--", command.program] + command.arguments,
            environment: command.environment)
    }

    func setRules(_ rules: LinkRules, from sender: Int, to receiver: Int) {
        packetSwitch.setRules(rules, from: sender, to: receiver)
    }

    func move(_ host: Int, to address: String?) async throws -> String {
        let name = Self.name(of: host)
        let next: IPv4Address
        if let address {
            next = try take(address, for: host)
        } else {
            next = try newAddress(for: host)
        }
        try await IPCommand.run(
            ["address flush dev \(name)", "address add \(next)/16 dev \(name)"], for: name, in: Self.namespace(of: host)
        )
        packetSwitch.move(host, to: next)
        return next.description
    }

    // MARK: - Addresses

    /// Gives a host an address that no host has had.
    private func newAddress(for host: Int) throws -> IPv4Address {
        try state.withLock { state in
            guard state.addressCount < Self.addressLimit else {
                throw NetworkFailure("\(Self.name(of: host)) gets no address: all in 10.77.0.0/16 have been used")
            }
            state.addressCount += 1
            let address = IPv4Address(number: Self.firstAddress.number + state.addressCount)
            state.addresses[host] = address
            return address
        }
    }

    /// Gives a host an address that another one has had.
    private func take(_ text: String, for host: Int) throws -> IPv4Address {
        try state.withLock { state in
            let used = Self.firstAddress.number + 1..<Self.firstAddress.number + 1 + state.addressCount
            guard let address = IPv4Address(text), used.contains(address.number) else {
                throw NetworkFailure("\(Self.name(of: host)) cannot move to \(text): no host has had this address")
            }
            if let owner = state.addresses.first(where: { $0.key != host && $0.value == address }) {
                throw NetworkFailure(
                    "\(Self.name(of: host)) cannot move to \(text): move \(Self.name(of: owner.key)) away from it first"
                )
            }
            state.addresses[host] = address
            return address
        }
    }

    // MARK: - Devices

    private static func name(of host: Int) -> String { TestHost.name(of: host) }

    private static func namespace(of host: Int) -> String { "\(Sandbox.namespaceFolder)/\(name(of: host))" }

    /// Creates a device. If there is one with this name, waits until that has been closed.
    private static func openDevice(_ name: String, within limit: Duration = .zero) async throws -> Int32 {
        var descriptor = toystore_open_tun(name)
        let deadline = ContinuousClock.now + limit
        while descriptor < 0, errno == EBUSY, ContinuousClock.now < deadline {
            await Waiting.sleep(for: .milliseconds(10))
            descriptor = toystore_open_tun(name)
        }
        guard descriptor >= 0 else {
            throw NetworkFailure(
                "the network device \(name) cannot be created: \(String(cString: strerror(errno))); Sandbox.availability() says what is missing"
            )
        }
        return descriptor
    }

    /// The commands that prepare a device. A longer queue than usual holds what many connections send at once.
    private static func configuration(of device: String, _ address: IPv4Address) -> [String] {
        [
            "address add \(address)/16 dev \(device)",
            "link set dev \(device) mtu \(packetLimit) txqueuelen 4000 addrgenmode none up",
        ]
    }
}

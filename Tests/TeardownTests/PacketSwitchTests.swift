import Glibc
import Testing

@testable import Teardown

/// Tests with pairs of local sockets, which keep the bounds of packets like a TUN device.
@Suite struct PacketSwitchTests {
    /// A host's end of the descriptor in the switch.
    private final class Host {
        let descriptor: Int32

        init(_ number: Int, at address: IPv4Address, in packetSwitch: PacketSwitch) throws {
            var pair: [Int32] = [0, 0]
            try #require(socketpair(AF_UNIX, Int32(SOCK_SEQPACKET.rawValue), 0, &pair) == 0)
            descriptor = pair[0]
            var limit = timeval(tv_sec: 30, tv_usec: 0)
            setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size))
            try #require(fcntl(pair[1], F_SETFL, O_NONBLOCK) == 0)
            packetSwitch.add(number, at: address, descriptor: pair[1])
        }

        deinit { close(descriptor) }

        func send(_ packet: TestPacket) {
            let bytes = packet.bytes
            #expect(write(descriptor, bytes, bytes.count) == bytes.count)
        }

        /// Returns the next packet, or an empty array if the switch has ended.
        func receive() -> [UInt8] {
            var bytes = [UInt8](repeating: 0, count: 2000)
            let count = uninterrupted { read(descriptor, &bytes, bytes.count) }
            return Array(bytes.prefix(max(count, 0)))
        }
    }

    private let packetSwitch = PacketSwitch(seed: 1)
    private let hosts: [Host]

    init() throws {
        hosts = [
            try Host(0, at: IPv4Address(10, 77, 1, 1), in: packetSwitch),
            try Host(1, at: IPv4Address(10, 77, 1, 2), in: packetSwitch),
        ]
    }

    @Test func `a packet reaches the host with its destination address`() {
        // This one is dropped: nobody has its address.
        hosts[0].send(.datagram([1], to: IPv4Address(10, 77, 1, 9)))
        hosts[0].send(.datagram([2]))
        #expect(hosts[1].receive() == TestPacket.datagram([2]).bytes)
    }

    @Test func `rules affect one direction of one link, and end at once`() {
        packetSwitch.setRules(.blocked, from: 0, to: 1)
        let back = TestPacket.datagram([2], to: IPv4Address(10, 77, 1, 1))
        hosts[0].send(.datagram([1]))
        // The answer shows that the switch has seen the datagram before it, which must not pass later.
        hosts[0].send(.datagram([0], to: IPv4Address(10, 77, 1, 1)))
        #expect(hosts[0].receive().last == 0)
        hosts[1].send(back)
        #expect(hosts[0].receive() == back.bytes)
        packetSwitch.setRules(.none, from: 0, to: 1)
        hosts[0].send(.datagram([3]))
        #expect(hosts[1].receive() == TestPacket.datagram([3]).bytes)
    }

    @Test func `the sender of a refused segment gets a reset`() {
        packetSwitch.setRules(LinkRules(resetsConnections: true), from: 0, to: 1)
        hosts[0].send(.segment(flags: 2))
        let reset = hosts[0].receive()
        #expect(reset.count == 40)
        #expect(reset.dropFirst(12).prefix(8) == [10, 77, 1, 2, 10, 77, 1, 1])
    }

    @Test func `a later packet overtakes a delayed one`() {
        packetSwitch.setRules(LinkRules(delayed: 1, longestDelay: 50_000_000), from: 0, to: 1)
        for number in 0..<50 as Range<UInt8> { hosts[0].send(.datagram([number])) }
        let numbers = (0..<50).compactMap { _ in hosts[1].receive().last }
        #expect(numbers.sorted() == Array(0..<50))
        #expect(numbers != Array(0..<50))
    }

    @Test func `a moved host is found at its new address alone`() {
        packetSwitch.move(1, to: IPv4Address(10, 77, 1, 3))
        hosts[0].send(.datagram([1]))
        hosts[0].send(.datagram([2], to: IPv4Address(10, 77, 1, 3)))
        #expect(hosts[1].receive().last == 2)
    }

    @Test func `the switch closes the descriptors when it ends`() throws {
        var packetSwitch: PacketSwitch? = PacketSwitch(seed: 1)
        let host = try Host(0, at: IPv4Address(10, 77, 1, 1), in: #require(packetSwitch))
        packetSwitch = nil
        #expect(host.receive() == [])
    }
}

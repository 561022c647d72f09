import Testing

@testable import Teardown

@Suite struct LoopbackNetworkTests {
    private let network = LoopbackNetwork()

    @Test func `hosts have addresses of their own, and a program runs as it is`() throws {
        let first = try network.add(0)
        let second = try network.add(1)
        #expect((first.address, second.address) == ("127.0.77.1", "127.0.77.2"))
        #expect((10_000..<32_000).contains(first.port))
        let command = NodeCommand(program: "/bin/true", arguments: ["x"])
        #expect(network.command(command, on: 0) == command)
        #expect(network.capabilities.isEmpty)
    }

    @Test func `a host moves to a new address, and another one may follow`() throws {
        let old = try network.add(0).address
        _ = try network.add(1)
        #expect(throws: NetworkFailure.self) { try network.move(1, to: old) }
        #expect(try network.move(0, to: nil) == "127.0.77.3")
        #expect(try network.move(1, to: old) == old)
        #expect(throws: NetworkFailure.self) { try network.move(0, to: old) }
        #expect(throws: NetworkFailure.self) { try network.move(2, to: nil) }
    }

    @Test func `hosts that share an address do not get a port that is taken`() throws {
        let socket = try HostSocket(.udp, on: nil)
        try socket.listen(at: 0)
        let ports = LoopbackNetwork.freePorts(2, from: socket.port - 2)
        #expect(ports.count == 2 && ports.allSatisfy { $0 > socket.port })
        #expect(LoopbackNetwork.freePorts(2, from: 65_500).isEmpty)
        withExtendedLifetime(socket) {}
    }

    @Test func `the addresses come to an end with an error`() throws {
        _ = try network.add(0)
        #expect(throws: NetworkFailure.self) {
            for _ in 0..<300 { _ = try network.move(0, to: nil) }
        }
    }
}

@Suite struct InterruptionTests {
    @Test func `a signal that waits for another process is found`() {
        let status = "Name:\tunshare\nSigPnd:\t0000000000004000\nShdPnd:\t%\nSigBlk:\t0000000000004002\n"
        func signal(_ pending: String) -> Int32? {
            Interruption.waitingSignal(in: status.split(separator: "%").joined(separator: pending))
        }
        #expect(signal("0000000000004000") == 15)
        #expect(signal("0000000000000002") == 2)
        #expect(signal("0000000000010000") == nil)
        #expect(signal("") == nil)
        #expect(Interruption.waitingSignal(in: "") == nil)
    }
}

import Glibc
import Subprocess
import Synchronization
import Testing

@testable import Teardown

/// Tests with real sockets in real namespaces. They run only in the sandbox: `Tests/BlackBox/teardown-network.sh`
/// starts them there.
@Suite(.serialized, .enabled(if: Sandbox.isInside)) struct SwitchedNetworkTests {
    /// The network of all tests, with two hosts.
    private static let shared = Task {
        try await Sandbox.prepare()
        let network = try await SwitchedNetwork(seed: 1)
        return (network, [try await network.add(0).address, try await network.add(1).address])
    }

    private let network: SwitchedNetwork
    private let addresses: [String]
    private let clients = SwitchedNetwork.clients

    init() async throws {
        (network, addresses) = try await Self.shared.value
    }

    /// Creates a connected pair of UDP sockets, at the clients or at the first host, and at the second one.
    private func datagramPair(from host: Int? = nil, limit: Int = 10_000) throws -> (HostSocket, HostSocket) {
        let receiver = try HostSocket(.udp, on: 1, milliseconds: limit)
        try receiver.listen(at: 9)
        let sender = try HostSocket(.udp, on: host)
        #expect(try sender.connect(to: addresses[1], 9) == 0)
        return (sender, receiver)
    }

    /// Creates a TCP connection between the clients and the second host.
    private func connection() throws -> (HostSocket, HostSocket) {
        let listener = try HostSocket(.tcp, on: 1)
        try listener.listen(at: 7400, backlog: 8)
        let client = try HostSocket(.tcp, on: nil)
        #expect(try client.connect(to: addresses[1], 7400) == 0)
        return (client, try listener.accept())
    }

    @Test func `datagrams and connections pass, and a program runs on its host`() async throws {
        for host in [nil, 0] {
            let (sender, receiver) = try datagramPair(from: host)
            #expect(sender.send("hello") == 0)
            #expect(receiver.receive() == "hello")
        }
        let (client, server) = try connection()
        #expect(client.send("request") == 0)
        #expect(server.receive() == "request")
        #expect(server.send("response") == 0)
        #expect(client.receive() == "response")

        let command = network.command(NodeCommand(program: "ip", arguments: ["-o", "address"]), on: 0)
        let result = try await Subprocess.run(
            .name("env"), arguments: Arguments([command.program] + command.arguments), output: .string(limit: 10_000))
        #expect(result.standardOutput.contains("\(addresses[0])/16"))
    }

    @Test func `datagrams are blocked in one direction, and connections are not`() throws {
        let (sender, receiver) = try datagramPair(limit: 200)
        let (client, server) = try connection()
        network.setRules(LinkRules(blocksDatagrams: true), from: clients, to: 1)
        #expect(sender.send("lost") == 0)
        #expect(receiver.receive() == nil)
        #expect(client.send("request") == 0)
        #expect(server.receive() == "request")
        network.setRules(.none, from: clients, to: 1)
        receiver.setLimit(10_000)
        #expect(sender.send("hello") == 0)
        #expect(receiver.receive() == "hello")
    }

    @Test func `connections are blocked, and go on afterwards`() throws {
        let (sender, receiver) = try datagramPair()
        let (client, server) = try connection()
        network.setRules(LinkRules(blocksConnections: true), from: clients, to: 1)
        #expect(client.send("late") == 0)
        server.setLimit(300)
        #expect(server.receive() == nil)
        #expect(try HostSocket(.tcp, on: nil, milliseconds: 200).connect(to: addresses[1], 7400) == EINPROGRESS)
        #expect(sender.send("hello") == 0)
        #expect(receiver.receive() == "hello")
        network.setRules(.none, from: clients, to: 1)
        server.setLimit(10_000)
        #expect(server.receive() == "late")
    }

    @Test func `connections are reset, and refused`() throws {
        let (client, server) = try connection()
        network.setRules(LinkRules(resetsConnections: true), from: clients, to: 1)
        #expect(client.send("request") == 0)
        #expect(client.receive() == nil)
        #expect(errno == ECONNRESET)
        let another = try HostSocket(.tcp, on: nil)
        #expect(try another.connect(to: addresses[1], 7400) == ECONNREFUSED)
        network.setRules(.none, from: clients, to: 1)
        // The other end of the connection notices it now.
        #expect(server.send("response") == 0)
        #expect(server.receive() == nil)
        #expect(errno == ECONNRESET)
        _ = try connection()
    }

    @Test func `datagrams are lost, duplicated and reordered`() throws {
        let (sender, receiver) = try datagramPair(limit: 300)
        /// Sends 100 datagrams, which the socket has room for even if each arrives twice.
        func arrivals(under rules: LinkRules) -> [Int] {
            network.setRules(rules, from: clients, to: 1)
            defer { network.setRules(.none, from: clients, to: 1) }
            var numbers: [Int] = []
            for number in 0..<100 { #expect(sender.send(String(number)) == 0) }
            while let text = receiver.receive() { numbers.append(Int(text) ?? -1) }
            return numbers
        }
        let all = Array(0..<100)
        #expect(arrivals(under: .none) == all)
        #expect((25...75).contains(arrivals(under: LinkRules(loss: 0.5)).count))
        #expect(arrivals(under: LinkRules(duplication: 1)) == all.flatMap { [$0, $0] })
        let reordered = arrivals(under: LinkRules(delayed: 0.5, longestDelay: 100_000_000))
        #expect(reordered != all)
        #expect(reordered.sorted() == all)
        #expect(arrivals(under: .none) == all)
    }

    @Test func `a connection survives loss, duplication and delay`() throws {
        let (client, server) = try connection()
        let rules = LinkRules(loss: 0.1, duplication: 0.1, delayed: 0.2, longestDelay: 5_000_000)
        network.setRules(rules, from: clients, to: 1)
        network.setRules(rules, from: 1, to: clients)
        defer {
            network.setRules(.none, from: clients, to: 1)
            network.setRules(.none, from: 1, to: clients)
        }
        for number in 0..<100 {
            #expect(client.send("\(number)") == 0)
            #expect(server.receive() == "\(number)")
            #expect(server.send("\(number)") == 0)
            #expect(client.receive() == "\(number)")
        }
    }

    @Test func `two hosts swap their addresses`() async throws {
        let third = try await network.add(2).address
        let fourth = try await network.add(3).address
        await #expect(throws: NetworkFailure.self) { try await network.move(2, to: fourth) }
        await #expect(throws: NetworkFailure.self) { try await network.move(2, to: "10.0.0.1") }
        #expect(try await network.move(3, to: nil) != fourth)
        #expect(try await network.move(2, to: fourth) == fourth)
        #expect(try await network.move(3, to: third) == third)
        for (host, address) in [(2, fourth), (3, third)] {
            let receiver = try HostSocket(.udp, on: host)
            try receiver.listen(at: 9)
            let sender = try HostSocket(.udp, on: 0)
            #expect(try sender.connect(to: address, 9) == 0)
            #expect(sender.send("to \(host)") == 0)
            #expect(receiver.receive() == "to \(host)")
        }
    }
}

/// What `Tests/BlackBox/teardown-network.sh` needs of a program: this one enters the sandbox, and waits there.
@Suite struct SandboxTests {
    @Test(.enabled(if: getenv("TOYSTORE_TEST_SANDBOX") != nil && !Sandbox.isInside))
    func `the tests run again in the sandbox`() async throws {
        if case .unavailable(let reason) = await Sandbox.availability() {
            Issue.record("there is no sandbox: \(reason)")
            return
        }
        try Sandbox.enter(Array(CommandLine.arguments.dropFirst()))
    }

    @Test(.enabled(if: getenv("TOYSTORE_TEST_SANDBOX").map { String(cString: $0) } == "waits" && Sandbox.isInside))
    func `a program waits in the sandbox until a signal arrives`() async throws {
        let (signals, continuation) = AsyncStream.makeStream(of: Int32.self)
        let interruption = Interruption { signal, _ in continuation.yield(signal) }
        try await Sandbox.prepare()
        let network = try await SwitchedNetwork(seed: 1)
        _ = try await network.add(0)
        let command = network.command(
            NodeCommand(program: "sh", arguments: ["-c", "echo waiting; exec sleep 86399"]), on: 0)
        async let node = Subprocess.run(
            .name("env"), arguments: Arguments([command.program] + command.arguments), output: .currentStandardOutput)
        for await signal in signals {
            // Ends all processes of the sandbox.
            withExtendedLifetime((interruption, network)) { exit(100 + signal) }
        }
        _ = try await node
    }
}

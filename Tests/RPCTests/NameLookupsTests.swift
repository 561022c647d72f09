import Dispatch
import NIOCore
import NIOPosix
import Synchronization
import Testing

@testable import RPC

/// A name server that answers for names beginning with `slow` only once it is released.
private final class NameServer: Sendable {
    let questions = Mutex<[String]>([])
    private let release = MultiThreadedEventLoopGroup.singleton.next().makePromise(of: Void.self)

    var lookups: NameLookups {
        NameLookups { name in
            self.questions.withLock { $0.append(name) }
            if name.hasPrefix("slow") { try? self.release.futureResult.wait() }
            return ["10.0.0.1", "fd00::1"].compactMap { try? SocketAddress(ipAddress: $0, port: 0) }
        }
    }

    func answer(_ lookups: NameLookups) async {
        release.succeed()
        while lookups.count > 0 { await Task.yield() }
    }
}

@Suite(.timeLimit(.minutes(1))) struct NameLookupsTests {
    @Test func `a slow name delays no other, has one lookup, and its late answer is used once`() async throws {
        let server = NameServer()
        let lookups = server.lookups
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let slow = (0..<3).map { _ in ConnectionResolver(of: "slow", with: lookups, on: loop) }
        let good = ConnectionResolver(of: "good", with: lookups, on: loop)
        let first = try await good.initiateAQuery(host: "good", port: 7).get()
        let second = try await good.initiateAAAAQuery(host: "good", port: 7).get()
        #expect((first + second).map { "\($0.ipAddress ?? "") \($0.port ?? 0)" } == ["10.0.0.1 7", "fd00::1 7"])
        for resolver in slow + [good] { resolver.cancelQueries() }
        #expect((slow + [good]).map(\.isAbandoned) == [true, true, true, false])

        await server.answer(lookups)
        #expect(await lookups.addresses(of: "slow").count == 2)
        #expect(server.questions.withLock { $0.sorted() } == ["good", "slow"])
        #expect(await lookups.addresses(of: "slow").count == 2)
        #expect(server.questions.withLock { $0.sorted() } == ["good", "slow", "slow"])
    }

    @Test func `a cancelled task does not wait, and the number of lookups is bounded`() async {
        let server = NameServer()
        let lookups = server.lookups
        let task = Task { await lookups.addresses(of: "slow") }
        task.cancel()
        #expect(await task.value == [])
        for number in 1..<NameLookups.nameLimit { _ = lookups.ask(for: "slow\(number)") { _ in } }
        #expect(await lookups.addresses(of: "good") == [])
        #expect(await lookups.addresses(of: "10.0.0.9").map(\.ipAddress) == ["10.0.0.9"])
        await server.answer(lookups)
        #expect(await lookups.addresses(of: "good").count == 2)
    }

    @Test func `each lookup has a thread, and those that hang leave threads for other queues`() async throws {
        let server = NameServer()
        let lookups = server.lookups
        for number in 0..<NameLookups.nameLimit { _ = lookups.ask(for: "slow\(number)") { _ in } }
        while server.questions.withLock({ $0.count }) < NameLookups.nameLimit {
            try await Task.sleep(for: .milliseconds(10))
        }
        let (events, continuation) = AsyncStream.makeStream(of: Bool.self)
        DispatchQueue(label: "other").async { continuation.yield(true) }
        #expect(await events.first { $0 } == true)
        await server.answer(lookups)
    }
}

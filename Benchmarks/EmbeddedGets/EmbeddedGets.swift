import AsyncNodeService
import Coordinator
import FoundationEssentials
import Glibc
import Logging
import NodeRuntime
import Toystore

/// Prints the time that a get takes in a program that embeds a cluster of one, and the time of the same get through an
/// event loop, which is the path in larger clusters.
///
///     swift run -c release toystore-embedded-gets
@main
enum EmbeddedGets {
    static let rounds = 9
    static let keys = (0..<10_000).map { "key-\($0)" }

    static func main() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "toystore-gets-\(UUID())").path
        defer { try? FileManager.default.removeItem(atPath: folder) }
        var onDisk = try ServerConfiguration(data: folder, port: 0)
        onDisk.durability = .none
        let logger = Logger(label: "benchmark") { _ in SwiftLogNoOpLogHandler() }

        let node = try await ToystoreNode.start(onDisk, logger: logger)
        try await fill(node)
        try await measure("log engine") { try await node.get($0).latest != nil }
        await node.stop()

        let server = try await NodeServer.start(onDisk, logger: logger)
        try await measure("log engine, through an event loop") { key in
            let response = try await server.service.serve(.get(GetRequest(key: ByteBuffer(string: key))))
            return if case .found = response { true } else { false }
        }
        await server.stop()

        let inMemory = try await ToystoreNode.start(.inMemory(), logger: logger)
        try await fill(inMemory)
        try await measure("memory engine") { try await inMemory.get($0).latest != nil }
        await inMemory.stop()
    }

    static func fill(_ node: ToystoreNode) async throws {
        try await node.whenServing()
        for key in keys {
            try await node.put(ByteBuffer(repeating: 1, count: 100), for: key)
        }
    }

    /// Gets every key in each round, one after another, and prints the median times. `get` returns whether it has found
    /// a value. This does not run on the main actor, to which every get would have to return.
    @concurrent
    static func measure(_ name: String, get: @Sendable (String) async throws -> Bool) async throws {
        var (wall, cpu) = ([Int](), [Int]())
        for _ in 0..<rounds {
            let began = (wall: now(CLOCK_MONOTONIC), cpu: now(CLOCK_PROCESS_CPUTIME_ID))
            for key in keys {
                // Every key was written before. A miss reads no record, and would make the times too short.
                guard try await get(key) else { fatalError("\(key) has no value") }
            }
            wall.append((now(CLOCK_MONOTONIC) - began.wall) / keys.count)
            cpu.append((now(CLOCK_PROCESS_CPUTIME_ID) - began.cpu) / keys.count)
        }
        print("\(name): \(wall.sorted()[rounds / 2]) ns, and \(cpu.sorted()[rounds / 2]) ns of CPU time")
    }

    /// Reads a clock, in nanoseconds.
    static func now(_ clock: clockid_t) -> Int {
        var time = timespec()
        clock_gettime(clock, &time)
        return time.tv_sec * 1_000_000_000 + time.tv_nsec
    }
}

import Dispatch
import Foundation
import Gossip
import NodeControl
import StateMachines
import Storage
import Synchronization
import Testing
import VirtualDisk

@testable import NodeRuntime

/// A node uses a new incarnation or membership only once it is on disk.
@Suite("A node that cannot write its own files", .serialized, .timeLimit(.minutes(1)))
struct UnwrittenFilesTests {
    /// What a node observes, in order.
    private enum Event: Equatable, Sendable {
        case notPersisted
        case started
        case ring(members: Int)

        init?(_ observation: NodeObservation) {
            switch observation {
            case .control(.notPersisted): self = .notPersisted
            case .control(.gossip(.started, name: _)): self = .started
            case .control(.ringChanged(epoch: _, let members)): self = .ring(members: members)
            default: return nil
            }
        }
    }

    /// Starts a node on a virtual disk, and counts how often the identity is written. `body` is called at one of these
    /// writes, and may wait, or return a fault.
    private func start(
        on disk: VirtualFileSystem, atWrite chosen: Int = 0,
        _ body: @escaping @Sendable () -> FileSystemFault? = { nil }
    ) async throws -> (node: NodeServer, events: AsyncStream<(event: Event, writes: Int)>) {
        let writes = Mutex(0)
        disk.setFaults { call in
            guard call.operation == .create, call.path.contains("identity") else { return nil }
            let number = writes.withLock { writes in
                writes += 1
                return writes
            }
            return number == chosen ? body() : nil
        }
        let (events, report) = AsyncStream.makeStream(of: (event: Event, writes: Int).self)
        let node = try await LocalCluster.start(0, folder: "data", seed: nil, isServing: false) { configuration in
            configuration.fileSystem = disk
            configuration.diskReserve = 512 << 10
            configuration.observers = [
                { observation in
                    if case .node(let observation) = observation, let event = Event(observation) {
                        report.yield((event, writes.withLock { $0 }))
                    }
                }
            ]
        }
        return (node, events)
    }

    /// Starts a node twice, so that the next start only reserves epochs and an incarnation. Returns the number of the
    /// write that reserves the incarnation: it is the last one before the gossip starts.
    private func prepare(_ disk: VirtualFileSystem) async throws -> Int {
        var last = 0
        for _ in 0..<2 {
            let (node, events) = try await start(on: disk)
            last = try #require(await events.first { $0.event == .started }).writes
            await node.stop()
        }
        return last
    }

    @Test("An incarnation is used only once it is on disk")
    func incarnation() async throws {
        let disk = VirtualFileSystem()
        let write = try await prepare(disk)
        let (node, events) = try await start(on: disk, atWrite: write) {
            .error(code: FileSystemFault.inputOutputCode)
        }
        let relevant = [Event.started, .notPersisted]
        #expect(await events.first { relevant.contains($0.event) }?.event == .notPersisted)
        await node.stop()
    }

    @Test("A node is not ready before its store accepts writes")
    func readiness() async throws {
        let disk = VirtualFileSystem()
        let gate = DispatchSemaphore(value: 0)
        let (node, _) = try await start(on: disk, atWrite: try await prepare(disk)) {
            gate.wait()
            return nil
        }
        // The order to accept writes waits behind the write of the incarnation. Each status takes a turn of the event
        // loop that gives the order.
        for _ in 0..<100 { _ = await node.clusterStatus() }
        let readiness = await withCheckedContinuation { done in node.service.readiness { done.resume(returning: $0) } }
        gate.signal()
        guard case .notReady = readiness else {
            Issue.record("\(readiness)")
            return
        }
        await node.whenServing()
        await node.stop()
    }

    @Test("A membership is used only once it is on disk")
    func membership() async throws {
        let disk = VirtualFileSystem()
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let (events, report) = AsyncStream.makeStream(of: Event.self)
        let first = try await LocalCluster.start(0, folder: folder, seed: nil) { configuration in
            configuration.fileSystem = disk
            configuration.diskReserve = 512 << 10
            configuration.observers = [
                { if case .node(let observation) = $0, let event = Event(observation) { report.yield(event) } }
            ]
        }
        disk.setFaults { call in
            call.operation == .create && call.path.contains("membership")
                ? .error(code: FileSystemFault.inputOutputCode) : nil
        }
        let second = try await LocalCluster.start(1, folder: folder, seed: first, isServing: false) { _ in }
        let relevant = [Event.notPersisted, .ring(members: 2)]
        #expect(await events.first { relevant.contains($0) } == .notPersisted)
        disk.setFaults(nil)
        #expect(await events.first { $0 == .ring(members: 2) } != nil, "the node tries again")
        await second.stop()
        await first.stop()
    }
}

import ArchivePlaces
import TableEngine
import TableTriggers

/// Gives a job on a loop the streams of a cluster.
final class RemoteStreamPort: StreamPort {
    private let streams: RemoteStreams
    private let name: String
    private let swapTime: Duration
    private let loop: JobLoop

    init(_ streams: RemoteStreams, name: String, swapTime: Duration, on loop: JobLoop) {
        (self.streams, self.name, self.swapTime, self.loop) = (streams, name, swapTime, loop)
    }

    func listStreams(then reply: @escaping StreamReply<[UInt64]>) {
        call(then: reply) { try await $0.list() }
    }

    func findStart(of stream: UInt64, then reply: @escaping StreamReply<TriggerPosition>) {
        call(then: reply) { try await $0.start(of: stream) }
    }

    func findEnd(of stream: UInt64, then reply: @escaping StreamReply<TriggerPosition>) {
        call(then: reply) { TriggerPosition(stream: stream, record: try await $0.end(of: stream)) }
    }

    func read(
        after start: TriggerPosition, iterator: String?, limit: Int, then reply: @escaping StreamReply<TriggerPage>
    ) {
        call(then: reply) { try await $0.read(after: start, iterator: iterator, limit: limit) }
    }

    func readCheckpoint(then reply: @escaping StreamReply<String?>) {
        call(then: reply) { [name] in try await $0.checkpoints().first { $0.name == name }?.text }
    }

    func swapCheckpoint(_ old: String?, for new: String?, then reply: @escaping StreamReply<String?>) {
        call(then: reply) { [name, swapTime] in try await $0.swap(name, from: old, to: new, within: swapTime) }
    }

    private func call<Value: Sendable>(
        then reply: @escaping StreamReply<Value>, _ work: @escaping @Sendable (RemoteStreams) async throws -> Value
    ) {
        let attempt: @Sendable () async -> Result<Value, StreamFailure> = { [streams] in
            do {
                return .success(try await work(streams))
            } catch {
                return .failure(error as? StreamFailure ?? .unavailable("\(error)"))
            }
        }
        loop.call(attempt, then: reply)
    }
}

import ArchivePlaces
import TableEngine
import TableTriggers

/// Gives a job on a loop the streams of a cluster.
final class RemoteStreamPort: StreamPort {
    private let streams: RemoteStreams
    private let name: String
    private let swapTime: Duration
    private let loop: JobLoop
    private let takesOver: Bool
    private var isClaimed: Bool = false

    init(_ streams: RemoteStreams, name: String, takesOver: Bool, swapTime: Duration, on loop: JobLoop) {
        self.takesOver = takesOver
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
        guard !isClaimed else {
            return call(then: reply) { [name] in try await $0.checkpoints().first { $0.name == name }?.text }
        }
        // Otherwise a copy would wait behind the trigger of another creator, and never be told so.
        let noting: StreamReply<String?> = { [self] result in
            if case .success = result { isClaimed = true }
            reply(result)
        }
        call(then: noting) { [name, takesOver] in try await $0.claim(name, takingOver: takesOver) }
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

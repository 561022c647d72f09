import DequeModule
import NIOCore
import RedisCommands
import StateMachines
import Synchronization

/// The commands that have kept the runner of a database busy for long, at any node. It is only in memory. Thread-safe.
final class SlowLog: Sendable {
    static let thresholdName: String = "slowlog-log-slower-than"
    static let lengthName: String = "slowlog-max-len"
    /// The values of each setting.
    static let settings: [String: ClosedRange<Int>] = [thresholdName: -1 ... .max, lengthName: 0...4096]

    private struct State {
        /// Packed, and the latest first.
        var entries: Deque<ByteBuffer> = []
        var addedCount: Int = 0
        var length: Int = 128
    }

    private let state: Mutex<State> = Mutex(State())
    private let threshold: Atomic<Int> = Atomic(10_000)

    /// The settings by name.
    var parameters: [String: String] {
        [
            Self.thresholdName: "\(threshold.load(ordering: .relaxed))",
            Self.lengthName: "\(state.withLock { $0.length })",
        ]
    }

    var count: Int { state.withLock { $0.entries.count } }

    func takes(microseconds: Int) -> Bool { (0...microseconds).contains(threshold.load(ordering: .relaxed)) }

    /// Returns an entry without its number. As in Redis, it has 128 bytes of each of 32 arguments.
    static func entry(for arguments: [ByteBuffer], of client: Client, microseconds: Int, at wall: UInt64) -> Reply {
        var shown: [Reply] = arguments.prefix(arguments.count > 32 ? 31 : 32).map { argument in
            var start: ByteBuffer = ByteBuffer(bytes: argument.readableBytesView.prefix(128))
            if argument.readableBytes > 128 { start.writeString("... (\(argument.readableBytes - 128) more bytes)") }
            return .bulk(start)
        }
        if shown.count < arguments.count {
            shown.append(.string("... (\(arguments.count - shown.count) more arguments)"))
        }
        return .array([
            .integer(Int(wall / 1000)), .integer(microseconds), .array(shown), .string("\(client.origin)"),
            .string(client.name ?? ""),
        ])
    }

    func add(_ entry: ByteBuffer) {
        state.withLock { state in
            state.entries.prepend(entry)
            state.entries.removeLast(max(state.entries.count - state.length, 0))
            state.addedCount += 1
        }
    }

    /// Takes the name of a setting, and its value.
    func change(_ setting: [Reply]) {
        guard case .status(let name) = setting.first, case .integer(let value) = setting.last,
            Self.settings[name]?.contains(value) == true
        else { return }
        if name == Self.lengthName {
            state.withLock { $0.length = value }
        } else {
            threshold.store(value, ordering: .relaxed)
        }
    }

    func reset() { state.withLock { $0.entries = [] } }

    func latest(_ count: Int) -> Reply {
        let known: State = state.withLock { $0 }
        return .array(
            known.entries.prefix(count).enumerated().map {
                .array([.integer(known.addedCount - 1 - $0)] + Reply(output: $1).elements)
            })
    }
}

import Coordinator
import RPCFraming
import ReplicaSync
import SimulatedNode
import StateMachines

/// Delivers messages with copies once more, many generations later, as if a connection had held them back. Faults of
/// the network hardly do that, because they delay the rounds of reaping too.
struct LateCopies {
    private static let limit = 256
    private var frames: [(frame: Frame, host: Int)] = []
    private var generator: SeededGenerator

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
    }

    /// Keeps some of the writes, repairs, hints and strays that arrive at a host.
    mutating func note(_ event: NodeEvent, at host: SimulatedHost) {
        guard case .asked(let frame, let sender, _) = event, sender != host.id, generator.chance(1, in: 4),
            Self.hasCopies(frame)
        else { return }
        if frames.count == Self.limit { frames.remove(at: Int(generator.below(UInt64(Self.limit)))) }
        frames.append((frame, host.index))
    }

    /// Returns a few of them.
    mutating func draw() -> [(frame: Frame, host: Int)] {
        frames.isEmpty ? [] : (0..<8).map { _ in frames[Int(generator.below(UInt64(frames.count)))] }
    }

    private static func hasCopies(_ frame: Frame) -> Bool {
        var payload = frame.payload
        if frame.kind == .replica, case .store = try? PeerRequest(decoding: &payload) { return true }
        if frame.kind == .handoff, case .deliver = try? HandoffRequest(decoding: &payload) { return true }
        return false
    }
}

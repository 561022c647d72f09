import Coordinator
import NIOCore
import NodeGate
import RPC
import RPCFraming
import StateMachines

/// Asks for room before a large request of a connection is read, and skips one that is refused.
final class LargeFrames {
    /// Whether the connection must not be read, because a frame waits for room.
    private(set) var awaitsRoom: Bool = false
    /// The room of a client's frame for a group or of a restore, while that arrives.
    var claim: FrameBudget.Claim?

    private let connection: RPCConnection
    private let line: WaitingLine?
    private let gate: Gate
    private let budget: FrameBudget

    init(over connection: RPCConnection, line: WaitingLine?, gate: Gate, budget: FrameBudget) {
        self.connection = connection
        self.gate = gate
        self.line = line
        self.budget = budget
    }

    /// Handles the header of an incomplete frame. If it is large, `next` gets the refusal or `nil`, now or later.
    func announce(
        _ header: FrameHeader, length: Int, in client: RequestContext, then next: @escaping (RequestFailure?) -> Void
    ) {
        let isForKeys = header.kind == .request && header.flags.isEmpty
        let isLargeRestore = header.kind.carriesRestores && length > FrameHeader.defaultLengthLimit
        if isLargeRestore, let refusal = refusalOfRestore(in: client) {
            connection.skipIncompleteFrame()
            return next(refusal)
        }
        guard
            isForKeys || isLargeRestore || header.kind == .apply
                || header.kind == .group && connection.remote?.role != .peer,
            length >= WaitingLine.largeBodyBytes, let line
        else { return }
        let decide: @Sendable (WaitingLine.Passage<Void>) -> Void = {
            [bound = NIOLoopBound((frames: self, next: next), eventLoop: connection.eventLoop)] passage in
            let (frames, next) = bound.value
            frames.awaitsRoom = false
            let failure = frames.claimRoom(for: header.kind, length: length, after: passage)
            if failure != nil { frames.connection.skipIncompleteFrame() }
            next(failure)
        }
        if let passage = line.announce(bodyOf: length, isForKeys: isForKeys, in: client, later: decide) {
            return decide(passage)
        }
        awaitsRoom = true
        connection.holdInput()
    }

    /// Returns why a client may not restore. Only one that may can make the node hold a frame of that size.
    private func refusalOfRestore(in client: RequestContext) -> RequestFailure? {
        var restorer: RequestContext = client
        restorer.suitsStandby = true
        do throws(GateRefusal) {
            try gate.admit(ClientOperation(.restore, of: .all), in: restorer)
            return nil
        } catch {
            return error.failure
        }
    }

    /// Returns why an announced frame is refused. The line only paces frames, so most kinds also need a claim.
    private func claimRoom(for kind: FrameKind, length: Int, after passage: WaitingLine.Passage<Void>)
        -> RequestFailure?
    {
        if case .refused(let failure) = passage { return failure }
        guard kind != .request, connection.isOpen else { return nil }
        claim = budget.claim(length)
        return claim == nil ? FrameBudget.refusal : nil
    }
}

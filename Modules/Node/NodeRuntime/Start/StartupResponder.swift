import Coordinator
import Logging
import NodeControl
import RPC
import RPCFraming
import Ring
import StateMachines
import Synchronization

/// Answers inquiries of other nodes before this node takes part in its cluster. It tells them which cluster the node's
/// data belongs to. During a formation, it also exchanges notes with the other new nodes.
final class StartupResponder: Sendable {
    /// The configuration of the cluster that the node's data belongs to, if there is one
    /// (``RingConfiguration/belongsToCluster``).
    private let configuration: RingConfiguration
    private let formationRunner = Mutex<ClusterFormationRunner?>(nil)

    init(configuration: RingConfiguration) {
        self.configuration = configuration
    }

    /// Sets the runner that handles the notes of other new nodes. Without one, notes are rejected.
    func setFormationRunner(_ runner: ClusterFormationRunner?) {
        formationRunner.withLock { $0 = runner }
    }

    /// Writes the response to `answer`, or throws if the request cannot be served yet.
    fileprivate func answer(_ frame: Frame, into answer: inout ByteBuffer) throws(DecodingFailure) {
        var payload = frame.payload
        switch frame.kind {
        case .exchange:
            MembershipExchange(configuration: configuration, membership: Membership())
                .encode(into: &answer)
        case .formation:
            guard let runner = formationRunner.withLock({ $0 }) else {
                throw .invalid("a note to a node without --expect")
            }
            runner.receive(try FormationNote(decoding: &payload)).encode(into: &answer)
        default:
            throw .invalid("any request except an inquiry during the start")
        }
    }
}

/// An inbound connection during the start of this node. The other node closes it when it has its answers.
final class StartupConnection: RPCConnectionDelegate {
    private let responder: StartupResponder

    init(_ responder: StartupResponder) {
        self.responder = responder
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        guard !frame.flags.contains(.reply) else { return }
        var answer = ByteBuffer()
        var flags = FrameFlags.reply
        do throws(DecodingFailure) {
            try responder.answer(frame, into: &answer)
        } catch {
            flags.insert(.failure)
            answer.clear()
            RequestFailure.invalid("\(error)").encodeWithoutCode(into: &answer)
        }
        let outcome = connection.send(kind: frame.kind, flags: flags, requestID: frame.requestID, payload: answer)
        if outcome != .queued {
            connection.close()
        }
    }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {}
}

import AccessControl
import ClusterArchive
import ClusterBackup
import ClusterMessages
import Coordinator
import DynamoProtocol
import GroupSnapshots
import NIOCore
import NodeControl
import NodeGate
import NodeSecurity
import RPC
import RedisCommands
import RowGroups
import Standby
import StateMachines
import TableItems

/// The calls of an RPC connection about databases, tables, backups, security and the cluster.
///
/// Each method decodes a request and begins it. It returns the failure if the request is refused. Otherwise the
/// response follows, from any thread.
struct ConnectionCalls {
    let service: RPCService
    let control: ControlRunner
    /// `nil` if the node has no secret.
    let requester: Requester?
    let line: WaitingLine?

    private var client: RequestContext { RequestContext(via: .rpc, by: requester) }
    private var waitingClient: RequestContext { RequestContext(via: .rpc, by: requester, in: line) }

    /// Begins a `CopyRequest` or a `SalvageRequest`, which follows its timeout in milliseconds.
    func copy(_ payload: inout ByteBuffer, for caller: ControlCaller, claimed: FrameBudget.Claim?)
        throws(DecodingFailure) -> RequestFailure?
    {
        guard let claim = claimed ?? service.groupFrames.claim(payload.readableBytes) else {
            return FrameBudget.refusal
        }
        let timeout: Duration = .milliseconds(min(try payload.decodeVarint("timeout"), 600_000))
        let completion: @Sendable (ByteBuffer) -> Void = { [control] answer in
            // First, because the client's next frame needs the room.
            claim.end()
            control.answer(caller, kind: .group) { buffer in buffer.writeImmutableBuffer(answer) }
        }
        if SalvageRequest.matches(payload) {
            let request = try SalvageRequest(decoding: payload)
            return failure { () throws(GateRefusal) in
                try service.serve(request, within: timeout, in: waitingClient, completion: completion)
            }
        }
        let request = try CopyRequest(decoding: payload)
        return failure { () throws(GateRefusal) in
            try service.serve(request, within: timeout, in: waitingClient, completion: completion)
        }
    }

    /// Begins an `ApplyRequest`, on the event loop of its connection.
    func apply(
        _ payload: ByteBuffer, for caller: ControlCaller, claimed: FrameBudget.Claim?, on eventLoop: any EventLoop
    ) throws(DecodingFailure) -> RequestFailure? {
        guard let claim = claimed ?? service.groupFrames.claim(payload.readableBytes) else {
            return FrameBudget.refusal
        }
        let request = try ApplyRequest(packed: payload)
        return failure { () throws(GateRefusal) in
            try service.serve(request, in: client, on: eventLoop) { [control] answer in
                claim.end()
                control.answer(caller, kind: .apply) { buffer in answer.encode(into: &buffer) }
            }
        }
    }

    /// Begins an operation of DynamoDB's interface, whose refusals are responses too.
    func callTables(_ payload: inout ByteBuffer, for caller: ControlCaller, on eventLoop: any EventLoop)
        throws(DecodingFailure)
    {
        let operation: String = try payload.decodePrefixedString(limit: 64, "operation")
        guard !operation.isEmpty else { throw .invalid("operation") }
        var origin = DynamoCall.Origin(
            caller: requester?.tokenName ?? "", invocation: nil, isRetry: false, region: "us-east-1", host: "")
        origin.offersDrafts = true
        let api = DynamoAPI(behind: service.gate)
        api.call(operation, body: payload, from: origin, in: waitingClient, on: eventLoop) { [control] reply in
            control.answer(caller, kind: .table) { buffer in
                buffer.writeInteger(UInt16(reply.status))
                buffer.writeImmutableBuffer(reply.body)
            }
        }
    }

    /// Begins any request about the cluster, including those that change it.
    func askCluster(_ payload: inout ByteBuffer, for caller: ControlCaller, isPeer: Bool) throws(DecodingFailure)
        -> RequestFailure?
    {
        let request = try ClusterRequest(decoding: &payload)
        return failure { () throws(GateRefusal) in
            try service.answer(request, ofPeer: isPeer, in: client) { [control] json in
                control.answer(caller, kind: .query) { buffer in buffer.writeImmutableBuffer(json) }
            }
        }
    }

    func serveBackup(_ payload: inout ByteBuffer, for caller: ControlCaller, claimed: FrameBudget.Claim?)
        throws(DecodingFailure) -> RequestFailure?
    {
        let request = try BackupRequest(decoding: &payload)
        return failure { () throws(GateRefusal) in
            try service.serve(request, in: client) { [control] response in
                claimed?.end()
                control.answer(caller, kind: .backup) { buffer in response.encode(into: &buffer) }
            }
        }
    }

    func readSnapshot(_ payload: ByteBuffer, for caller: ControlCaller) throws(DecodingFailure) -> RequestFailure? {
        let request = try ReaderRequest(packed: payload)
        return failure { () throws(GateRefusal) in
            try service.serve(request, byteCount: payload.readableBytes, in: waitingClient) { [control] answer in
                control.answer(caller, kind: .snapshot) { buffer in buffer.writeImmutableBuffer(answer) }
            }
        }
    }

    func runSecurityCommand(_ payload: inout ByteBuffer, for caller: ControlCaller) throws(DecodingFailure)
        -> RequestFailure?
    {
        let command = try SecurityCommand(decoding: &payload)
        return failure { () throws(GateRefusal) in
            try service.run(command, in: client) { [control] answer in
                control.answer(caller, kind: .security) { buffer in answer.encode(into: &buffer) }
            }
        }
    }

    /// Answers the ledger of a remote end that has proved to be a member.
    func exchangeLedgers(_ payload: inout ByteBuffer, for caller: ControlCaller) throws(DecodingFailure) {
        let ledger = try AccessLedger(decoding: &payload)
        try payload.decodeExtensions("ledger")
        service.security?.answer(ledger) { [control] reply in
            control.answer(caller, kind: .ledger) { buffer in reply.encode(into: &buffer) }
        }
    }

    private func failure(of begin: () throws(GateRefusal) -> Void) -> RequestFailure? {
        do {
            try begin()
            return nil
        } catch {
            return error.failure
        }
    }
}

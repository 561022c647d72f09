import Coordinator
import KeyQueries
import NodeControl
import NodeGate
import RPCFraming
import StateMachines
import Synchronization

/// The open queries of an RPC connection. They may wait for minutes, so they end with it.
final class ConnectionQueries: Sendable {
    /// The bytes that may wait in the connection before an answer gives way to `busy`.
    static let queueLimit: Int = 8 << 20

    private let gate: Gate
    private let control: ControlRunner
    /// A query is `nil` until it has begun.
    private let open: Mutex<(queries: [UInt64: OpenQuery?], last: UInt64)> = Mutex(([:], 0))

    init(gate: Gate, control: ControlRunner) {
        (self.gate, self.control) = (gate, control)
    }

    /// Begins the query in a frame, or passes the reason for refusing it to `refuse`.
    func begin(
        _ frame: Frame, for caller: ControlCaller, in client: RequestContext, refuse: (RequestFailure) -> Void
    ) throws(DecodingFailure) {
        // A slice would keep the whole buffer of the connection while the query waits.
        var payload: ByteBuffer = frame.payload.detached
        let query: KeyQuery = try KeyQuery(decoding: &payload)
        let number: UInt64 = open.withLock { open in
            open.last += 1
            open.queries.updateValue(nil, forKey: open.last)
            return open.last
        }
        do {
            let begun: OpenQuery = try gate.begin(query, in: client) { [self] answer in
                _ = open.withLock { $0.queries.removeValue(forKey: number) }
                control.answer(caller, kind: .keys) { buffer in answer.encode(into: &buffer) }
            }
            // It may have been answered already.
            open.withLock { if $0.queries[number] != nil { $0.queries[number] = begun } }
        } catch {
            _ = open.withLock { $0.queries.removeValue(forKey: number) }
            refuse(error.failure)
        }
    }

    func cancelAll() {
        for case let query? in open.withLock({ exchange(&$0.queries, with: [:]) }).values { query.cancel() }
    }
}

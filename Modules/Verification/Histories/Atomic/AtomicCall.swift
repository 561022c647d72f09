import Causality
import Coordinator
import StateMachines

/// One request of an ``AtomicWorkload``, from its beginning to its response.
package struct AtomicCall: Sendable {
    package enum Kind: Equatable, Sendable {
        case atomic(AtomicOperation)
        /// A strict read of this many replicas.
        case strictRead(QuorumSize)
        /// A sloppy read of one replica. It may return a proposal that is never chosen.
        case sloppyRead
        /// A sloppy read of this many replicas that becomes a strict one if it finds a vote.
        case registerRead(QuorumSize)
        /// A strict write without a context: a put, or a delete if there is no value.
        case plainWrite(ByteBuffer?)
    }

    package internal(set) var kind: Kind
    /// For `unchanged(since:)`: the value that the read with that context has found. No value is written twice.
    var basis: ByteBuffer?
    var client = 0
    package internal(set) var node = 0
    /// See ``ClusterUnderTest/life(of:)``.
    package internal(set) var life: UInt32 = 0
    /// Nanoseconds since the beginning of the run.
    package let began: Int64
    /// When the response arrived, or the client gave up.
    package internal(set) var ended = Int64.max
    var response: KeyResponse?

    /// What is known of its effect. An operation whose condition was not met is done.
    package var outcome: Outcome {
        switch response {
        case nil: ended == .max ? .pending : .unknown
        case .found, .absent, .written, .returned, .failed(.preconditionFailed): .done
        case .failed(let failure): failure.outcome == .unknown ? .unknown : .notApplied
        }
    }

    /// The value in the response: what an operation has returned, or the value of the latest sibling.
    var returned: ByteBuffer? {
        switch response {
        case .returned(let bytes, _, _): bytes
        case .found(let object), .written(_, let object?):
            object.siblings.max { ($0.timestamp, $0.dot) < ($1.timestamp, $1.dot) }?.bytes
        case nil, .written, .absent, .failed: nil
        }
    }

    /// The call as an atomic operation with the same effect and response.
    var operation: AtomicOperation {
        switch kind {
        case .atomic(let operation): operation
        case .strictRead, .sloppyRead, .registerRead: AtomicOperation(.none, returning: .oldValue)
        case .plainWrite(let value): AtomicOperation(value.map { .set($0, contentType: "", .never) } ?? .delete)
        }
    }

    var isPlainWrite: Bool {
        if case .plainWrite = kind { true } else { false }
    }

    /// Whether the response has the form of a read's.
    var isAnsweredByRead: Bool {
        switch response {
        case .found, .absent: true
        case nil, .written, .returned, .failed: false
        }
    }

    func request(for key: ByteBuffer, timeout: Int64) -> KeyRequest {
        var options = RequestOptions()
        (options.sloppy, options.timeout) = (kind == .sloppyRead, timeout)
        switch kind {
        case .atomic(let operation):
            return .atomic(AtomicCommand(operation, on: key, timeout: timeout))
        case .strictRead(let size):
            options.read = size
            return .get(GetRequest(key: key, options: options))
        case .sloppyRead:
            options.read = .one
            return .get(GetRequest(key: key, options: options))
        case .registerRead(let size):
            var get = GetRequest(key: key, options: RequestOptions(read: size, timeout: timeout))
            get.isStrictForRegisters = true
            return .get(get)
        case .plainWrite(let value):
            let content = value.map { Sibling.Content.value($0, contentType: "") } ?? .tombstone
            return .put(PutRequest(key: key, content: content, options: options))
        }
    }
}

extension AtomicCall: CustomStringConvertible {
    /// A line of a story.
    package var description: String {
        let end = ended == .max ? "never" : "\(Instant(nanoseconds: ended))"
        let form = operation.needsVote ? " if the key has a vote" : ""
        return
            "\(Instant(nanoseconds: began)) client \(client) at node \(node) \(action)\(form) → \(result) at \(end)"
    }

    private var action: String {
        switch kind {
        case .strictRead(let size): return "reads strictly with R=\(size)"
        case .sloppyRead: return "reads sloppily"
        case .registerRead(let size): return "reads with R=\(size), strictly for registers"
        case .plainWrite(let value): return value == nil ? "deletes plainly" : "puts \(Self.text(value)) plainly"
        case .atomic: break
        }
        let change =
            switch operation.change {
            case .none: "reads atomically"
            case .set(let value, _, let expiry):
                "sets \(Self.text(value))" + (expiry.flatMap { $0 == .never ? nil : " to expire \($0)" } ?? "")
            case .delete: "deletes"
            case .expire(let expiry): "lets it expire \(expiry)"
            case .increment(let amount, _): "adds \(amount)"
            case .append(let bytes): "appends \(Self.text(bytes))"
            case .program(let bytes): "runs \(Self.text(bytes))"
            }
        return switch operation.condition {
        case .always: change
        case .absent: "\(change) if absent"
        case .present: "\(change) if present"
        case .equals(let value): "\(change) if it is \(Self.text(value))"
        case .unchanged: "\(change) if unchanged since it was \(Self.text(basis))"
        case .expires(let times): "\(change) if it expires within \(times)"
        }
    }

    private var result: String {
        switch response {
        case nil: "\(outcome)"
        case .written(let dot, _), .returned(_, _, let dot?):
            "written as \(dot)" + (returned == nil ? "" : ", returns \(Self.text(returned))")
        case .found(let object): "finds \(Self.text(returned)) in \(object.siblings.map(\.dot))"
        case .returned: "finds \(Self.text(returned))"
        case .absent: "finds nothing"
        case .failed(.preconditionFailed): "refused"
        case .failed(let failure): "\(outcome) (\(failure))"
        }
    }

    private static func text(_ value: ByteBuffer?) -> String {
        value.map { "\"\(String(buffer: $0))\"" } ?? "nothing"
    }
}

extension Sibling {
    /// The bytes of the value; `nil` for a tombstone.
    var bytes: ByteBuffer? {
        if case .value(let bytes, _) = content { bytes } else { nil }
    }
}

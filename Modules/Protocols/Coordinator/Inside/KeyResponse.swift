import Causality
import StateMachines

/// The response to a ``KeyRequest``: exactly one, by its deadline. Unlike ``Response``, it can get further cases.
package enum KeyResponse: Equatable, Sendable {
    /// The merged object of a read. It may contain only tombstones or expired values.
    case found(Object)
    /// The key has no value: R holders have no copy, or an atomic operation has no old value to return.
    case absent
    /// The write was acknowledged, with this dot and, if requested, the object as its coordinator has it.
    case written(dot: Dot, object: Object?)
    /// An atomic operation has run, and returns this. The dot is that of its write; `nil` if it has written nothing.
    indirect case returned(ByteBuffer, contentType: String = "", dot: Dot?)
    case failed(KeyFailure)

    /// The dot of the request's write, if it has certainly made one.
    package var dot: Dot? {
        switch self {
        case .written(let dot, _): dot
        case .returned(_, _, let dot): dot
        case .found, .absent, .failed: nil
        }
    }

    /// What an atomic operation returns: its result, the old value, or the output of its program.
    package var returnedBytes: ByteBuffer? {
        if case .returned(let bytes, _, _) = self { bytes } else { nil }
    }

    /// The size of the values that it has without having written, in bytes.
    package var readByteCount: Int {
        switch self {
        case .found(let object): object.siblings.reduce(0) { $0 + $1.content.byteCount }
        case .returned(let bytes, _, nil): bytes.readableBytes
        case .absent, .written, .returned, .failed: 0
        }
    }
}

/// Why a request has failed. It has the cases of ``RequestFailure``, which documents them, and can get further ones.
package enum KeyFailure: Error, Hashable, Sendable {
    package typealias Outcome = RequestFailure.Outcome

    /// What members of earlier releases may lack.
    package enum Feature: Hashable, Sendable, CaseIterable {
        case atomicOperations
        case keyQueries
    }

    case unavailable(required: Int, available: Int, missing: [MissingMember], outcome: Outcome)
    case timeout(required: Int, available: Int, missing: [MissingMember] = [], outcome: Outcome)
    case unattainable(QuorumParameter, required: Int, replicas: Int)
    case busy(retryAfterMilliseconds: Int)
    case tooLarge(limit: Int)
    case tooManySiblings(limit: Int)
    /// The condition is not met, or an atomic operation has found nothing to change.
    case preconditionFailed
    case invalid(String)
    case storage(String, outcome: Outcome)
    /// The caller may not make the request, for this reason.
    case denied(String)
    /// The cluster does not have a feature yet, for this reason.
    case unsupported(Feature, String)
    /// An atomic operation would set an expiry while the members' clocks disagree.
    case timeIsDisputed
    /// An atomic operation would take a structured value for bytes.
    case valueIsStructured
    /// A full disk or the memory limit has stopped a write of a group. For other keys, that is `storage`.
    case full(String, outcome: Outcome)

    /// What is known about the write's effect.
    package var outcome: Outcome {
        switch self {
        case .unavailable(_, _, _, let outcome), .timeout(_, _, _, let outcome), .storage(_, let outcome): outcome
        case .full(_, let outcome): outcome
        default: .notApplied
        }
    }
}

extension KeyFailure: CustomStringConvertible {
    package var description: String {
        RequestFailure(self).description
    }
}

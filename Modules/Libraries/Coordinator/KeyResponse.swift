import Causality
import StateMachines

/// The response to a ``KeyRequest``: exactly one, by its deadline.
package enum KeyResponse: Equatable, Sendable {
    /// The merged object of a read. It may contain only tombstones or expired values.
    case found(Object)
    /// The key has no value: R holders have no copy, or an atomic operation has no old value to return.
    case absent
    /// The write was acknowledged, with this dot and, if requested, the object as its coordinator has it.
    case written(dot: Dot, object: Object?)
    /// An atomic operation has run, and returns this. The dot is that of its write; `nil` if it has written nothing.
    indirect case returned(ByteBuffer, contentType: String = "", dot: Dot?)
    case failed(RequestFailure)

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

import Causality
import Coordinator
import StateMachines

/// What a call does to a key that handles one call at a time: the specification of atomic operations.
struct AtomicStep {
    /// A value of the key.
    struct Value: Hashable {
        var bytes: ByteBuffer
        /// The times at which it may expire; `nil` if it does not.
        var expiry: ClosedRange<Int64>?
    }

    /// What a key is like after a step.
    enum Result: Equatable {
        /// The call cannot have had its response at this point.
        case impossible
        case leaves(Value?)
    }

    /// What the client has learned of the step.
    enum Report: Equatable {
        case unknown
        case wrote(returning: ByteBuffer?)
        case found(ByteBuffer?)
        case refused
    }

    let operation: AtomicOperation
    let report: Report
    let began: Int64
    let ended: Int64
    private let basis: ByteBuffer?
    private let isPlain: Bool
    /// The times at which an expiry that this step sets may come.
    private let expiry: ClosedRange<Int64>

    /// Returns `nil` for a call that says nothing about the key, and does nothing to it.
    ///
    /// - Parameters:
    ///   - end: Responses from this time on count as missing.
    ///   - tolerance: By how many nanoseconds a value may expire early or late; `nil` for any.
    ///   - isMixed: Whether the key gets plain writes. Then a tombstone can be later than a value, and a delete removes
    ///     that although it has found nothing.
    init?(_ call: AtomicCall, until end: Int64, tolerance: Int64?, isMixed: Bool = false) {
        guard call.began < end, call.kind != .sloppyRead, call.outcome != .notApplied else { return nil }
        (operation, began, ended) = (call.operation, call.began, call.ended)
        (basis, isPlain) = (call.basis, call.isPlainWrite)
        let mayFindNothing = isMixed && call.operation.change == .delete && call.operation.returned == .oldValue
        let report: Report =
            switch call.ended < end ? call.response : nil {
            case .written where mayFindNothing && call.returned == nil: .found(nil)
            case .written, .returned(_, _, .some): .wrote(returning: call.returned)
            case .found, .absent, .returned: .found(call.returned)
            case .failed(.preconditionFailed): .refused
            case nil, .failed: .unknown
            }
        guard report != .unknown || call.operation.change != .none else { return nil }
        self.report = report
        switch operation.change {
        case .set(_, _, .after(let milliseconds)), .expire(.after(let milliseconds)):
            guard let tolerance, report != .unknown else { fallthrough }
            let life = Int64(milliseconds) * 1_000_000
            expiry = began + life - tolerance...ended + life + tolerance
        default:
            expiry = .min ... .max
        }
    }

    /// Whether the step leaves each value as it is.
    var isRead: Bool {
        switch report {
        case .found, .refused: true
        case .unknown, .wrote: false
        }
    }

    /// The values that the step tells from others of the same length.
    var comparedValues: [ByteBuffer] {
        var values = [basis]
        if case .equals(let value) = operation.condition { values.append(value) }
        if case .found(let value) = report { values.append(value) }
        if case .wrote(let value) = report, operation.returned == .oldValue { values.append(value) }
        return values.compactMap(\.self)
    }

    /// Returns what the step makes of a value, or of none.
    func apply(to old: Value?) -> Result {
        guard began <= old?.expiry?.upperBound ?? .max else { return .impossible }
        let write = isMet(by: old) ? write(over: old) : nil
        switch report {
        case .unknown:
            return .leaves(write.map(\.value) ?? old)
        case .wrote(let returned):
            guard let write, returned == write.returned else { return .impossible }
            return .leaves(write.value)
        case .found(let value):
            return value == old?.bytes && (write == nil || mayFailAnyway) ? .leaves(old) : .impossible
        case .refused:
            return write == nil || mayFailAnyway ? .leaves(old) : .impossible
        }
    }

    /// Whether the condition may fail although the value is the same: an absent key can have changed in between.
    private var mayFailAnyway: Bool {
        if case .unchanged = operation.condition { basis == nil } else { false }
    }

    private func isMet(by old: Value?) -> Bool {
        switch operation.condition {
        case .always: true
        case .absent: old == nil
        case .present: old != nil
        case .equals(let bytes): old?.bytes == bytes
        case .unchanged: old?.bytes == basis
        case .expires: preconditionFailure("no workload sends \(operation.condition)")
        }
    }

    /// Returns the new value and what the client gets, or `nil` if the change writes nothing.
    private func write(over old: Value?) -> (value: Value?, returned: ByteBuffer?)? {
        let found = operation.returned == .oldValue ? old?.bytes : nil
        switch operation.change {
        case .none:
            return nil
        case .set(let bytes, _, let given):
            return (Value(bytes: bytes, expiry: given == nil ? old?.expiry : given == .never ? nil : expiry), found)
        case .delete:
            let result = isPlain || operation.returned == .oldValue ? found : ByteBuffer(string: "1")
            return old != nil || isPlain ? (nil, result) : nil
        case .expire(let given):
            guard let old, given != .never || old.expiry != nil else { return nil }
            return (Value(bytes: old.bytes, expiry: given == .never ? nil : expiry), found)
        case .increment(let amount, _):
            guard let number = Int64(old.map { String(buffer: $0.bytes) } ?? "0") else { return nil }
            let (sum, overflow) = number.addingReportingOverflow(amount)
            let bytes = ByteBuffer(string: String(sum))
            return overflow ? nil : (Value(bytes: bytes, expiry: old?.expiry), bytes)
        case .append(let suffix):
            var bytes = old?.bytes ?? ByteBuffer()
            bytes.writeImmutableBuffer(suffix)
            return (Value(bytes: bytes, expiry: old?.expiry), ByteBuffer(string: String(bytes.readableBytes)))
        case .program:
            preconditionFailure("no workload sends \(operation.change)")
        }
    }
}

import Coordinator

/// Why an atomic operation failed, and whether it may have taken effect.
public struct AtomicFailure: Error, Equatable, Sendable {
    /// What became of the operation.
    public enum Outcome: Sendable {
        /// Its condition does not hold, and nothing was written.
        case conditionFailed
        /// It has had no effect, and will have none. It may be repeated.
        case notApplied
        /// It may have taken effect, or may still do so. If it is repeated, it can be applied twice.
        case unknown
    }

    /// What became of the operation.
    public let outcome: Outcome
    /// What went wrong.
    public let cause: ClientFailure

    /// Creates the failure of an operation whose write has failed in this way.
    public init(_ cause: ClientFailure) {
        self.cause = cause
        outcome =
            switch cause.outcome {
            case .notApplied: cause == .failed(.preconditionFailed) ? .conditionFailed : .notApplied
            case .unknown: .unknown
            }
    }

    /// Creates the failure of an operation that has not come as far as its write.
    init(beforeWrite cause: ClientFailure) {
        self.cause = cause
        outcome = .notApplied
    }
}

extension AtomicFailure: CustomStringConvertible {
    /// A message for users: what happened, and why.
    public var description: String {
        switch outcome {
        case .conditionFailed: "the condition does not hold, so nothing was written"
        case .notApplied: "the operation was not applied: \(cause)"
        case .unknown: "the outcome of the operation is unknown: \(cause)"
        }
    }
}

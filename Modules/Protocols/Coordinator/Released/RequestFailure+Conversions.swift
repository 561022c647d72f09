// The failures that ``RequestFailure`` lacks are `invalid` there, with a text that released programs recognize. So
// these texts must not change.

extension KeyFailure {
    /// Tells which failure the text of an `invalid` stands for. It travels beside that text.
    package enum Code: UInt8, CaseIterable, Sendable {
        case invalid, denied, lacksAtomicOperations, lacksKeyQueries, timeIsDisputed, valueIsStructured
        /// The only one whose public form is `storage`.
        case full

        /// The beginning of the text, or all of it.
        fileprivate var text: String {
            switch self {
            case .invalid, .full: ""
            case .denied: "denied: "
            case .lacksAtomicOperations: "atomic operations: "
            case .lacksKeyQueries: "ordered listings and feeds: "
            case .timeIsDisputed:
                "no expiry can be set, because the members' clocks disagree and too few can be compared: correct the "
                    + "wrong clock, or start the members that are down (toystore status names them)"
            case .valueIsStructured: "the value is a collection of the Redis port"
            }
        }
    }

    /// The code, if the public form stands for several failures.
    package var code: Code? {
        switch self {
        case .invalid: .invalid
        case .denied: .denied
        case .unsupported(.atomicOperations, _): .lacksAtomicOperations
        case .unsupported(.keyQueries, _): .lacksKeyQueries
        case .timeIsDisputed: .timeIsDisputed
        case .valueIsStructured: .valueIsStructured
        case .full: .full
        default: nil
        }
    }

    /// Converts a public failure. Without a code, as from release 0.4 or from another program, its text has to tell.
    package init(_ failure: RequestFailure, code: Code? = nil) {
        self =
            switch failure {
            case .unavailable(let required, let available, let missing, let outcome):
                .unavailable(required: required, available: available, missing: missing, outcome: outcome)
            case .timeout(let required, let available, let missing, let outcome):
                .timeout(required: required, available: available, missing: missing, outcome: outcome)
            case .unattainable(let parameter, let required, let replicas):
                .unattainable(parameter, required: required, replicas: replicas)
            case .busy(let milliseconds): .busy(retryAfterMilliseconds: milliseconds)
            case .tooLarge(let limit): .tooLarge(limit: limit)
            case .tooManySiblings(let limit): .tooManySiblings(limit: limit)
            case .preconditionFailed: .preconditionFailed
            case .storage(let text, let outcome) where code == .full: .full(text, outcome: outcome)
            case .storage(let text, let outcome): .storage(text, outcome: outcome)
            case .invalid(let text):
                KeyFailure(
                    text,
                    code: code ?? Code.allCases.last { $0 != .full && text.utf8.starts(with: $0.text.utf8) } ?? .invalid
                )
            }
    }

    private init(_ text: String, code: Code) {
        let reason: String = String(decoding: text.utf8.trimmingPrefix(code.text.utf8), as: UTF8.self)
        self =
            switch code {
            case .invalid, .full: .invalid(text)
            case .denied: .denied(reason)
            case .lacksAtomicOperations: .unsupported(.atomicOperations, reason)
            case .lacksKeyQueries: .unsupported(.keyQueries, reason)
            case .timeIsDisputed: .timeIsDisputed
            case .valueIsStructured: .valueIsStructured
            }
    }
}

extension RequestFailure {
    package init(_ failure: KeyFailure) {
        self =
            switch failure {
            case .unavailable(let required, let available, let missing, let outcome):
                .unavailable(required: required, available: available, missing: missing, outcome: outcome)
            case .timeout(let required, let available, let missing, let outcome):
                .timeout(required: required, available: available, missing: missing, outcome: outcome)
            case .unattainable(let parameter, let required, let replicas):
                .unattainable(parameter, required: required, replicas: replicas)
            case .busy(let milliseconds): .busy(retryAfterMilliseconds: milliseconds)
            case .tooLarge(let limit): .tooLarge(limit: limit)
            case .tooManySiblings(let limit): .tooManySiblings(limit: limit)
            case .preconditionFailed: .preconditionFailed
            case .storage(let text, let outcome), .full(let text, let outcome): .storage(text, outcome: outcome)
            case .invalid(let reason), .denied(let reason), .unsupported(_, let reason):
                .invalid((failure.code?.text ?? "") + reason)
            case .timeIsDisputed, .valueIsStructured: .invalid(failure.code?.text ?? "")
            }
    }

    /// Whether the caller's token does not allow the request, or is not valid any more. The case is then `invalid`.
    public var isDenied: Bool { KeyFailure(self).code == .denied }
}

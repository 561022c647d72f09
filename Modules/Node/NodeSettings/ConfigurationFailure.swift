/// Why settings are invalid: the place of the mistake, and the problem.
///
/// ``description`` is a single line: `node.yaml:3: port: "99999" is not allowed: a number from 1 to 65535`.
package struct ConfigurationFailure: Error, Hashable, Sendable {
    /// The place of the mistake.
    package let origin: SettingOrigin
    /// The problem.
    package let problem: Problem

    /// The kinds of problems.
    package enum Problem: Hashable, Sendable {
        /// No setting has this name. `nearest` is the name that was probably meant, as it is written in that source.
        case unknown(nearest: String?)
        /// The value is invalid. `allowed` describes the valid ones.
        case invalid(value: String, allowed: String)
        /// The setting has no value.
        case empty
        /// The key appears in the file more than once.
        case repeated
        /// This build does not support the value, for this reason.
        case unavailable(String)
        /// The value contradicts another setting.
        case conflict(String)
        /// The variable was set by Kubernetes, for a service whose variables hide a setting, such as `toystore`.
        case injected
        /// The file cannot be read.
        case unreadable(String)
        /// The file is not valid YAML, or not a configuration.
        case malformed(String)
    }
}

extension ConfigurationFailure: CustomStringConvertible {
    /// One line: the place, then the problem.
    package var description: String { "\(origin): \(problem)" }
}

extension ConfigurationFailure.Problem: CustomStringConvertible {
    /// The maximum number of characters of a value that a message quotes.
    private static let quoteLimit = 80

    /// The problem without its place.
    package var description: String {
        switch self {
        case .unknown(let nearest?): "there is no such setting; did you mean \(nearest)?"
        case .unknown(nil): "there is no such setting"
        case .invalid(let value, let allowed): "\(Self.quote(value)) is not allowed: \(allowed)"
        case .empty: "has no value; remove it to use the default"
        case .repeated: "appears more than once"
        case .unavailable(let reason): reason
        case .conflict(let reason): reason
        case .injected:
            "Kubernetes has set this variable for a service, whose name collides with a setting; "
                + "set enableServiceLinks: false for the pod, or rename the service"
        case .unreadable(let reason): "cannot be read: \(reason)"
        case .malformed(let reason): reason
        }
    }

    /// Returns the value in quotation marks, with its control characters escaped.
    private static func quote(_ value: String) -> String {
        let shown = value.prefix(quoteLimit)
        return String(shown).debugDescription + (shown.endIndex < value.endIndex ? "…" : "")
    }
}

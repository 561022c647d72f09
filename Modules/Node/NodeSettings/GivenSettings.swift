/// The text of a value, and the place where it was given.
struct GivenValue: Sendable {
    let text: String
    let origin: SettingOrigin
}

/// The values from one source (the flags, the environment or the file), by the keys of their settings.
typealias SettingLayer = [String: [GivenValue]]

extension SettingLayer {
    /// Sets the values of a setting. Throws if the source has given it others, by another name.
    mutating func add(_ values: [GivenValue], for key: String, at origin: SettingOrigin) throws(ConfigurationFailure) {
        if let other = updateValue(values, forKey: key), other.map(\.text) != values.map(\.text) {
            let reason = "differs from \(other.first?.origin.description ?? key), which is the same setting"
            throw ConfigurationFailure(origin: origin, problem: .conflict(reason))
        }
    }
}

/// The values from all sources, the strongest source first.
///
/// Only the strongest source counts for a setting, but the values from all sources are checked. Otherwise, an invalid
/// value would go unnoticed until the value that overrides it is removed.
package struct GivenSettings: Sendable {
    var layers: [SettingLayer]
    /// The variables that are set to an empty text, which gives no value.
    var emptyVariables: [String] = []

    /// The maximum number of values of a repeatable setting.
    package static let repetitionLimit = 64

    /// Returns the values from the strongest source that has any. If the setting is not repeatable, the last one
    /// counts, so that a script can append a flag to override another.
    ///
    /// - Parameter plural: The noun for the values, if the setting is repeatable.
    func values<Value>(
        of key: String, _ format: SettingFormat<Value>, plural: String? = nil
    ) throws(ConfigurationFailure) -> [Value] {
        var strongest = [Value]()
        for layer in layers {
            var values = [Value]()
            for given in layer[key] ?? [] {
                guard let value = format.parse(given.text) else {
                    throw ConfigurationFailure(
                        origin: given.origin, problem: .invalid(value: given.text, allowed: format.allowed))
                }
                values.append(value)
            }
            if let plural, let origin = layer[key]?.last?.origin, values.count > Self.repetitionLimit {
                throw ConfigurationFailure(
                    origin: origin,
                    problem: .invalid(value: "\(values.count) \(plural)", allowed: "at most \(Self.repetitionLimit)"))
            }
            if strongest.isEmpty { strongest = values }
        }
        return strongest
    }

    /// Returns the values of a setting from all sources, the strongest source first.
    func all(_ key: String) -> [GivenValue] {
        layers.flatMap { $0[key] ?? [] }
    }

    /// Returns the failure for settings that contradict each other. It names the first one that was given, or the flag
    /// of the first if none was.
    ///
    /// - Parameters:
    ///   - reason: What the contradiction is, and what to do.
    ///   - keys: The settings, the one to change first.
    package func conflict(_ reason: String, at keys: String...) -> ConfigurationFailure {
        let origins = keys.lazy.compactMap { key in layers.lazy.compactMap { $0[key]?.last?.origin }.first }
        return ConfigurationFailure(origin: origins.first ?? .flag(keys.first ?? ""), problem: .conflict(reason))
    }
}

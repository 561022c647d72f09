/// A configuration that is loaded from flags, environment variables and a YAML file.
package protocol Configurable: Sendable {
    /// Creates the default configuration.
    init()

    /// All settings, in the order of the printed configuration and of the documentation.
    static var settings: [Setting<Self>] { get }

    /// Sets the defaults that depend on other settings. Throws ``GivenSettings/conflict(_:at:)`` if settings contradict
    /// each other.
    mutating func complete(_ given: GivenSettings) throws(ConfigurationFailure)
}

extension Configurable {
    /// Loads a configuration. A flag overrides the environment, which overrides the file.
    ///
    /// Unknown names, invalid values and unsupported features are rejected, even if another source overrides them. An
    /// empty environment variable counts as not set.
    ///
    /// - Parameters:
    ///   - arguments: The values of the flags, by the keys of their settings. If a setting is not repeatable, its last
    ///     value counts.
    ///   - environment: The environment variables of the process. Those that do not start with `TOYSTORE_` are ignored,
    ///     and so are those that Kubernetes sets for a service, unless one of them has the name of a setting.
    ///   - readFile: Returns the text of the file that `--config` or `TOYSTORE_CONFIG` names. It is called at most
    ///     once.
    /// - Throws: The first problem, with its place.
    package static func load(
        arguments: [String: [String]] = [:],
        environment: [String: String] = [:],
        readFile: (_ path: String) throws -> String
    ) throws(ConfigurationFailure) -> Self {
        try load(given(arguments: arguments, environment: environment, readFile: readFile))
    }

    /// Collects the values of all sources.
    static func given(
        arguments: [String: [String]], environment: [String: String], readFile: (_ path: String) throws -> String
    ) throws(ConfigurationFailure) -> GivenSettings {
        var layers = [try flagLayer(arguments), try variableLayer(environment)]
        if let setting = settings.first(where: { $0.role == .file }),
            let path = try GivenSettings(layers: layers).values(of: setting.key, .path(.file)).last
        {
            layers.append(try ConfigurationFile<Self>(path: path, text: text(of: path, readFile)).layer())
        }
        return GivenSettings(layers: layers, emptyVariables: environment.filter(\.value.isEmpty).map(\.key))
    }

    static func load(_ given: GivenSettings) throws(ConfigurationFailure) -> Self {
        for setting in settings {
            try setting.checkAvailability(given)
        }
        var configuration = Self()
        for setting in settings {
            try setting.apply(given, to: &configuration)
        }
        try configuration.complete(given)
        return configuration
    }

    private static func flagLayer(_ arguments: [String: [String]]) throws(ConfigurationFailure) -> SettingLayer {
        var layer = SettingLayer()
        // Sorted, so that the same mistake is always reported first.
        for (key, texts) in arguments.sorted(by: { $0.key < $1.key }) {
            guard let setting = settings.first(where: { $0.names.contains(key) }) else {
                throw ConfigurationFailure(
                    origin: .flag(key), problem: .unknown(nearest: Self.setting(near: key)?.flag))
            }
            layer[setting.key, default: []] += texts.map { GivenValue(text: $0, origin: .flag(key)) }
        }
        return layer
    }

    private static func variableLayer(_ environment: [String: String]) throws(ConfigurationFailure) -> SettingLayer {
        var layer = SettingLayer()
        for (variable, text) in environment.sorted(by: { $0.key < $1.key })
        where SettingVariable.isSetting(variable) && !text.isEmpty {
            let origin = SettingOrigin.variable(variable)
            if let service = SettingVariable.service(of: variable, text) {
                // A new service beside the node must not stop its next start, unless it hides a setting. For one
                // with two names, only the second counts, because `toystore-redis` is a likely name of a service.
                guard settings.contains(where: { $0.names.last.map(SettingVariable.variable) == service + "_PORT" })
                else { continue }
                throw ConfigurationFailure(origin: origin, problem: .injected)
            }
            guard let setting = settings.first(where: { $0.names.map(SettingVariable.variable).contains(variable) })
            else {
                let nearest = setting(near: String(variable.dropFirst(SettingVariable.prefix.count)))
                throw ConfigurationFailure(origin: origin, problem: .unknown(nearest: nearest?.variable))
            }
            let texts = setting.isRepeatable ? SettingVariable.values(in: text) : [text]
            let values = texts.filter { !$0.isEmpty }.map { GivenValue(text: $0, origin: origin) }
            try layer.add(values, for: setting.key, at: origin)
        }
        return layer
    }

    private static func text(
        of path: String, _ readFile: (String) throws -> String
    ) throws(ConfigurationFailure) -> String {
        do {
            return try readFile(path)
        } catch {
            throw ConfigurationFailure(origin: .file(path), problem: .unreadable("\(error)"))
        }
    }
}

/// The declaration of a setting.
///
/// Its flag, its key in the configuration file, its environment variable, its help, its error messages, its line in the
/// printed configuration and its row in the documentation are all derived from the declaration. To add a setting, add a
/// declaration to the ``Configurable/settings`` of a configuration, and use the property that it sets.
package struct Setting<Configuration: Configurable>: Sendable {
    /// The key in the configuration file: `http-port`.
    package let key: String
    /// The effect of the setting in one or two sentences, without the default.
    package let summary: String
    /// The placeholder for the value in a usage line: `port`.
    package let valueName: String
    /// A description of the allowed values, for error messages.
    package let allowed: String
    /// The values that a shell suggests.
    package let completion: SettingCompletion
    /// Whether the setting may be given several times, and then has several values.
    package let isRepeatable: Bool

    private var aliases: [String] = []
    /// Whether its flag has no value, and stands for `on`.
    package private(set) var isSwitch: Bool = false

    let role: Role
    private let statedDefault: String?
    /// The values that this build does not support, each with the reason.
    private let refusals: [String: String]
    /// Sets the property to the given values, if there are any.
    private let assign: @Sendable (GivenSettings, inout Configuration) throws(ConfigurationFailure) -> Void
    /// Returns the texts of the property's values.
    private let print: @Sendable (Configuration) -> [String]?

    enum Role: Hashable, Sendable {
        /// The setting sets a property.
        case property
        /// The setting names the configuration file.
        case file
    }
}

extension Setting {
    /// Declares a setting for a property that always has a value. The default is that of the property.
    ///
    /// - Parameters:
    ///   - key: The key in the configuration file: lower-case letters and hyphens.
    ///   - path: The property.
    ///   - format: The allowed values, and their text form.
    ///   - valueName: The placeholder for the value in a usage line; `nil` for that of the format.
    ///   - summary: The effect of the setting.
    package init<Value>(
        _ key: String, _ path: any WritableKeyPath<Configuration, Value> & Sendable, _ format: SettingFormat<Value>,
        valueName: String? = nil, _ summary: String
    ) {
        self.init(
            key, format, valueName, summary, set: { if let last = $0.last { $1[keyPath: path] = last } },
            print: { [format.print($0[keyPath: path])] })
    }

    /// Declares a setting for a property that is `nil` unless the setting is given.
    ///
    /// - Parameter defaultText: A description of the default. If it depends on other settings,
    ///   ``Configurable/complete(_:)`` sets it.
    package init<Value>(
        _ key: String, _ path: any WritableKeyPath<Configuration, Value?> & Sendable, _ format: SettingFormat<Value>,
        valueName: String? = nil, default defaultText: String, _ summary: String
    ) {
        self.init(
            key, format, valueName, summary, default: defaultText,
            set: { if let last = $0.last { $1[keyPath: path] = last } },
            print: { $0[keyPath: path].map { [format.print($0)] } })
    }

    /// Declares a setting that may be given up to ``GivenSettings/repetitionLimit`` times. In the file, its values are
    /// a list; in an environment variable, they are separated by commas.
    ///
    /// - Parameter plural: The noun for the values in the message about too many of them.
    package init<Value>(
        _ key: String, each path: any WritableKeyPath<Configuration, [Value]> & Sendable,
        _ format: SettingFormat<Value>,
        valueName: String? = nil, plural: String, _ summary: String
    ) {
        self.init(
            key, format, valueName, summary, plural: plural, set: { $1[keyPath: path] = $0 },
            print: { $0[keyPath: path].map(format.print) })
    }

    private init<Value>(
        _ key: String, _ format: SettingFormat<Value>, _ valueName: String?, _ summary: String,
        default statedDefault: String? = nil, plural: String? = nil,
        set: @escaping @Sendable ([Value], inout Configuration) -> Void,
        print: @escaping @Sendable (Configuration) -> [String]?
    ) {
        self.key = key
        self.summary = summary
        self.valueName = valueName ?? format.valueName
        allowed = format.allowed
        completion = format.completion
        isRepeatable = plural != nil
        role = .property
        self.statedDefault = statedDefault
        refusals = format.refusals
        assign = { given, configuration throws(ConfigurationFailure) in
            let values = try given.values(of: key, format, plural: plural)
            if !values.isEmpty { set(values, &configuration) }
        }
        self.print = print
    }

    /// Declares the setting that names the configuration file. It can be a flag or an environment variable.
    package init(file key: String, _ summary: String) {
        self.key = key
        self.summary = summary
        valueName = "file"
        allowed = SettingFormat.path(.file).allowed
        completion = .file
        isRepeatable = false
        role = .file
        statedDefault = nil
        refusals = [:]
        assign = { _, _ in }
        print = { _ in nil }
    }
}

extension Setting {
    /// The flag: `--http-port`.
    package var flag: String { SettingOrigin.flag(key).description }

    /// The environment variable: `TOYSTORE_HTTP_PORT`.
    package var variable: String { SettingVariable.variable(of: key) }

    /// The names by which the setting can be given, the usual one first.
    package var names: [String] { [key] + aliases }

    /// Returns the setting with a further name.
    func alsoNamed(_ alias: String) -> Setting {
        var setting = self
        setting.aliases.append(alias)
        return setting
    }

    /// Returns the setting with a flag that has no value.
    func asSwitch() -> Setting {
        var setting = self
        setting.isSwitch = true
        return setting
    }

    /// A description of the default, or `nil` if it is empty.
    package var defaultText: String? {
        statedDefault ?? texts(in: Configuration()).flatMap { $0.first.flatMap { $0.isEmpty ? nil : $0 } }
    }

    /// Returns the value in a configuration as flags would give it, or `nil` if there is none.
    func texts(in configuration: Configuration) -> [String]? { print(configuration) }

    /// Throws if this build does not support a value that any source gives for the setting.
    func checkAvailability(_ given: GivenSettings) throws(ConfigurationFailure) {
        for value in given.all(key) {
            if let reason = refusals[value.text] {
                throw ConfigurationFailure(origin: value.origin, problem: .unavailable(reason))
            }
        }
    }

    /// Sets the property to the value of the strongest source, if there is one. The private initializer makes `assign`.
    func apply(_ given: GivenSettings, to configuration: inout Configuration) throws(ConfigurationFailure) {
        try assign(given, &configuration)
    }
}

/// The values that a shell suggests for a setting.
package enum SettingCompletion: Hashable, Sendable {
    /// None.
    case none
    /// These words.
    case words([String])
    /// Paths of files.
    case file
    /// Paths of directories.
    case directory
}

/// The environment variables of settings.
enum SettingVariable {
    /// The prefix of all variables.
    static let prefix = "TOYSTORE_"
    /// The variables with this prefix that are not settings, but only for the command line `toystore`.
    private static let commandLine = ["TOYSTORE_NODE", "TOYSTORE_TOKEN", "TOYSTORE_FENCE"]

    /// Returns the variable for the name of a setting.
    static func variable(of name: String) -> String {
        prefix + String(name.uppercased().map { $0 == "-" ? "_" : $0 })
    }

    /// Returns whether a variable is meant to be a setting.
    static func isSetting(_ variable: String) -> Bool {
        variable.hasPrefix(prefix) && !commandLine.contains(variable)
    }

    /// If Kubernetes has set a variable, returns the part of its name that stands for a service, such as
    /// `TOYSTORE_METRICS` for `toystore-metrics`.
    ///
    /// For each service of the namespace, it sets `…_PORT=tcp://…`, `…_PORT_7400_TCP` and others that begin so,
    /// `…_SERVICE_HOST`, `…_SERVICE_PORT`, and `…_SERVICE_PORT_HTTP` for a port with a name.
    static func service(of variable: String, _ text: String) -> String? {
        let words = variable.split(separator: "_", omittingEmptySubsequences: false)
        let protocols = ["TCP", "UDP", "SCTP"]
        func start(where matches: (_ rest: [Substring]) -> Bool) -> Int? {
            words.indices.dropFirst().last { matches(Array(words[$0...])) }
        }
        let end =
            start { $0 == ["PORT"] && protocols.contains { text.hasPrefix("\($0.lowercased())://") } }
            ?? start { $0.count > 2 && $0[0] == "PORT" && Int($0[1]) != nil && protocols.contains(String($0[2])) }
            ?? start { $0 == ["SERVICE", "HOST"] || $0.starts(with: ["SERVICE", "PORT"]) }
        return end.map { words[..<$0].joined(separator: "_") }
    }

    /// Returns the values of a repeatable setting, which are separated by commas.
    static func values(in text: String) -> [String] {
        text.split(separator: ",").map { part in
            String(part.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
        }
    }
}

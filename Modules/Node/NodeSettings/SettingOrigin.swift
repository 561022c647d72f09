/// The place where a setting was given.
package enum SettingOrigin: Hashable, Sendable {
    /// The flag with this key.
    case flag(String)
    /// This environment variable.
    case variable(String)
    /// A line of a file, counted from 1, and the key there.
    case line(path: String, number: Int, key: String?)
    /// A file as a whole.
    case file(String)

    var isVariable: Bool {
        if case .variable = self { true } else { false }
    }
}

extension SettingOrigin: CustomStringConvertible {
    /// `--port`, `TOYSTORE_PORT`, `node.yaml:3: port` or `node.yaml`.
    package var description: String {
        switch self {
        case .flag(let key): "--\(key)"
        case .variable(let variable): variable
        case .line(let path, let number, let key?): "\(path):\(number): \(key)"
        case .line(let path, let number, nil): "\(path):\(number)"
        case .file(let path): path
        }
    }
}

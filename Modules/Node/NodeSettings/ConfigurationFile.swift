internal import Yams

/// A configuration file: a YAML mapping of keys to values, or to lists for repeatable settings.
///
/// Every value is read as text, whatever type YAML gives it: `zone: no` is the zone `no`. Only its forms of null
/// are empty.
struct ConfigurationFile<Configuration: Configurable> {
    let path: String
    private let text: String

    init(path: String, text: String) {
        self.path = path
        // Files that were joined have a byte order mark at the start of each.
        self.text = text.unicodeScalars.split(separator: "\n", omittingEmptySubsequences: false)
            .map { String($0.drop { $0 == "\u{feff}" }) }.joined(separator: "\n")
    }

    /// Returns the settings in the file. An empty file has none.
    func layer() throws(ConfigurationFailure) -> SettingLayer {
        do throws(ConfigurationFailure) {
            return try settings()
        } catch {
            guard case .line(_, let number, _) = error.origin,
                let (line, reason) = YAMLAdvice.invisibleCharacter(in: text, near: number)
            else { throw error }
            throw ConfigurationFailure(origin: .line(path: path, number: line, key: nil), problem: .malformed(reason))
        }
    }

    private func settings() throws(ConfigurationFailure) -> SettingLayer {
        guard let root = try parsed(), !isNull(root) else { return [:] }
        guard case .mapping(let mapping) = root else {
            throw malformed("a configuration file consists of lines like key: value", root)
        }

        var layer = SettingLayer()
        for (key, value) in mapping {
            guard case .scalar(let name) = key else { throw malformed("a key must be a single word", key) }
            let setting = try setting(named: name.string, key)
            try layer.add(values(of: setting, value, after: key), for: setting.key, at: origin(key, name.string))
        }
        return layer
    }

    private func setting(named name: String, _ key: Node) throws(ConfigurationFailure) -> Setting<Configuration> {
        let origin = origin(key, name)
        guard let setting = Configuration.settings.first(where: { $0.names.contains(name) }) else {
            let nearest = Configuration.setting(near: name)
            throw ConfigurationFailure(origin: origin, problem: .unknown(nearest: nearest?.key))
        }
        guard setting.role != .file else {
            throw ConfigurationFailure(
                origin: origin, problem: .conflict("a configuration file cannot name another one"))
        }
        return setting
    }

    private func values(
        of setting: Setting<Configuration>, _ value: Node, after key: Node
    ) throws(ConfigurationFailure) -> [GivenValue] {
        switch value {
        case .scalar(let scalar):
            guard !isNull(value) else {
                throw ConfigurationFailure(origin: origin(key, setting.key), problem: .empty)
            }
            return [GivenValue(text: scalar.string, origin: origin(value, setting.key))]
        case .sequence(let sequence) where setting.isRepeatable:
            var values = [GivenValue]()
            for element in sequence {
                guard case .scalar(let scalar) = element, !isNull(element) else {
                    throw malformed("must have a list of single values", element, setting.key)
                }
                values.append(GivenValue(text: scalar.string, origin: origin(element, setting.key)))
            }
            return values
        case .sequence, .mapping, .alias:
            throw malformed("must have a single value", value, setting.key)
        }
    }

    /// Returns whether a node is YAML's null, which a quoted empty text is not.
    private func isNull(_ node: Node) -> Bool {
        guard case .scalar(let scalar) = node, scalar.style == .plain || scalar.style == .any else { return false }
        return ["", "~", "null", "Null", "NULL"].contains(scalar.string)
    }

    // MARK: - Places

    private func origin(_ node: Node, _ key: String?) -> SettingOrigin {
        .line(path: path, number: node.mark?.line ?? 1, key: key)
    }

    private func malformed(_ reason: String, _ node: Node, _ key: String? = nil) -> ConfigurationFailure {
        ConfigurationFailure(origin: origin(node, key), problem: .malformed(reason))
    }

    // MARK: - YAML

    private func parsed() throws(ConfigurationFailure) -> Node? {
        do {
            // Without the encoding, Yams would look for it in the environment.
            return try Parser(yaml: text, encoding: .utf8).singleRoot()
        } catch let error as YamlError {
            throw failure(of: error)
        } catch {
            throw ConfigurationFailure(origin: .file(path), problem: .malformed("\(error)"))
        }
    }

    private func failure(of error: YamlError) -> ConfigurationFailure {
        switch error {
        case .scanner(_, let problem, let mark, _), .parser(_, let problem, let mark, _),
            .composer(_, let problem, let mark, _):
            ConfigurationFailure(
                origin: .line(path: path, number: mark.line, key: nil),
                problem: .malformed(YAMLAdvice.reason(for: problem, in: text, line: mark.line)))
        case .reader(let problem, let offset, _, _):
            ConfigurationFailure(
                origin: .line(path: path, number: lineNumber(at: offset ?? 0), key: nil),
                problem: .malformed("not valid YAML: \(problem)"))
        case .duplicatedKeysInMapping(let keys, let context):
            ConfigurationFailure(
                origin: .line(path: path, number: context.mark.line, key: keys.first), problem: .repeated)
        case .no, .memory, .writer, .emitter, .representer, .dataCouldNotBeDecoded:
            ConfigurationFailure(origin: .file(path), problem: .malformed("not valid YAML: \(error)"))
        }
    }

    private func lineNumber(at offset: Int) -> Int {
        text.prefix(offset).count(where: \.isNewline) + 1
    }
}

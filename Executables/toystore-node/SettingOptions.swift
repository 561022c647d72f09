import ArgumentParser
import NodeSettings

/// The command-line options for a section of settings.
///
/// ArgumentParser finds the options of a type through its mirror, and decodes their values by name. Therefore this type
/// does not need a property for each option: its mirror has one for each declared setting.
struct SettingOptions<Section: SettingSection>: ParsableArguments, CustomReflectable {
    /// The values that were given, by the keys of their settings. They stay text: one parser for flags, environment and
    /// file decides what is allowed.
    private(set) var given: [String: [String]] = [:]

    init() {}

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: OptionName.self)
        for setting in Section.settings {
            let name = OptionName(stringValue: setting.key)
            guard !setting.isSwitch else {
                given[setting.key] = try container.decode(Flag<Bool>.self, forKey: name).wrappedValue ? ["on"] : nil
                continue
            }
            given[setting.key] =
                setting.isRepeatable
                ? try container.decode(Option<[String]>.self, forKey: name).wrappedValue
                : try container.decode(Option<String?>.self, forKey: name).wrappedValue.map { [$0] }
        }
    }

    var customMirror: Mirror {
        Mirror(self, children: Section.settings.map { (label: $0.key, value: $0.option) })
    }
}

private struct OptionName: CodingKey {
    let stringValue: String
    var intValue: Int? { nil }

    init(stringValue: String) {
        self.stringValue = stringValue
    }

    init?(intValue: Int) { nil }
}

extension Setting {
    fileprivate var option: Any {
        guard !isSwitch else { return Flag<Bool>(wrappedValue: false, name: flags, help: ArgumentHelp(summary)) }
        return isRepeatable
            ? Option<[String]>(
                wrappedValue: [], name: flags, parsing: .singleValue, help: help, completion: completionKind)
            : Option<String?>(name: flags, help: help, completion: completionKind)
    }

    /// The key comes first, because tools take the first flag in the help for the key of the file.
    private var flags: NameSpecification {
        NameSpecification(([key] + names.filter { $0 != key }).map { .customLong($0) })
    }

    private var help: ArgumentHelp {
        let ending = defaultText.map { " (default: \($0))" } ?? ""
        return ArgumentHelp(summary + ending, valueName: valueName)
    }

    private var completionKind: CompletionKind? {
        switch completion {
        case .none: nil
        case .words(let words): .list(words)
        case .file: .file()
        case .directory: .directory
        }
    }
}

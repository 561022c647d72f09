import JSONText
import StateMachines
import TableEngine
import TableItems

/// The operations on the tags of a table.
enum TagCalls {
    private static let countLimit: Int = 50

    static func tag(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let (name, new): (String, Item) = try (table(given), tags(given.required("Tags")))
        guard new != Item() else { throw .validation("At least one tag must be provided in Tags") }
        return Translation(editing: name) { _, settings throws(TableError) in try add(new, to: &settings) }
    }

    static func untag(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let keys: [ByteBuffer] = try given.required("TagKeys").list().map { key throws(TableError) in
            ByteBuffer(string: try key.text(1...128))
        }
        return Translation(editing: try table(given)) { _, settings in
            for key in keys { settings.tags[key] = nil }
        }
    }

    static func list(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        Translation(describing: try table(given)) { table, _, json in try writeTags(of: table, to: &json) }
    }

    static func writeTags(of table: Table, to json: inout JSONWriter) throws(TableError) {
        json.objects("Tags", try TableSettings(of: table).tags.attributes) { json, tag in
            json.write("Key", String(buffer: tag.name))
            if case .string(let value) = tag.value { json.write("Value", String(buffer: value)) }
        }
    }

    static func tags(_ list: Parameter) throws(TableError) -> Item {
        var tags: Item = Item()
        for entry in try list.list(0...countLimit) {
            let given: Parameters = try entry.members()
            let key: ByteBuffer = try text(given.required("Key"), 1...128)
            guard !String(buffer: key).hasPrefix("aws:") else { throw .validation("Tag keys cannot begin with aws:") }
            guard tags[key] == nil else { throw .validation("Duplicate tag key: \(String(buffer: key))") }
            tags[key] = .string(try text(given.required("Value"), 0...256))
        }
        return tags
    }

    static func add(_ tags: Item, to settings: inout TableSettings) throws(TableError) {
        settings.tags = Item(settings.tags.attributes + tags.attributes)
        guard settings.tags.attributes.count > countLimit else { return }
        throw .validation("The number of tags exceeds the limit of \(countLimit) for a table")
    }

    private static func table(_ given: Parameters) throws(TableError) -> String {
        try given.required("ResourceArn").tableName(needsARN: true)
    }

    private static func text(_ given: Parameter, _ lengths: ClosedRange<Int>) throws(TableError) -> ByteBuffer {
        let text: String = try given.text(lengths)
        guard text.allSatisfy({ $0.isLetter || $0.isNumber || $0.isWhitespace || "+-=._:/@".contains($0) }) else {
            throw given.violation("have only letters, digits, white space and + - = . _ : / @")
        }
        return ByteBuffer(string: text)
    }
}

import StateMachines

/// The names and the values for which `#name` and `:value` stand in the expressions of one request.
package final class Substitutions {
    /// Each use counts, so that a short request cannot stand for a huge one.
    private static let byteLimit: Int = 2 << 20

    private let names: Item
    private let values: Item
    private var used: Set<ByteBuffer> = []
    private var byteCount: Int = 0

    /// Creates substitutions. The names are given as string values.
    package init(names: Item = Item(), values: Item = Item()) throws(TableError) {
        (self.names, self.values) = (names, values)
        for (parameter, mark, entries) in parts {
            for key in entries.attributes.lazy.map(\.name) {
                let text: [UInt8] = Array(key.readableBytesView)
                guard text.count <= 255 else {
                    throw .validation("\(parameter) contains invalid key: The key is too long; size: \(text.count)")
                }
                guard text.count > 1, text[0] == UInt8(ascii: mark),
                    text.dropFirst().allSatisfy(ExpressionReader.isInWord)
                else {
                    throw .validation(
                        "\(parameter) contains invalid key: Syntax error; key: \"\(String(buffer: key))\"")
                }
            }
        }
    }

    private var parts: [(parameter: String, mark: Unicode.Scalar, entries: Item)] {
        [("ExpressionAttributeNames", "#", names), ("ExpressionAttributeValues", ":", values)]
    }

    package func checkAllAreUsed() throws(TableError) {
        guard used.count < names.attributes.count + values.attributes.count else { return }
        for (parameter, _, entries) in parts {
            let unused: [String] = entries.attributes.filter { !used.contains($0.name) }.map { String(buffer: $0.name) }
            guard !unused.isEmpty else { continue }
            throw .validation(
                "Value provided in \(parameter) unused in expressions: keys: {\(unused.joined(separator: ", "))}")
        }
    }

    func name(for key: String) throws(TableError) -> ByteBuffer {
        guard case .string(let name) = try use(key, in: names) else {
            throw .validation(
                "An expression attribute name used in the document path is not defined; attribute name: \(key)")
        }
        try Item.check(name: name)
        return name
    }

    func value(for key: String) throws(TableError) -> Value {
        guard let value = try use(key, in: values) else {
            throw .validation(
                "An expression attribute value used in expression is not defined; attribute value: \(key)")
        }
        return value
    }

    private func use(_ key: String, in entries: Item) throws(TableError) -> Value? {
        guard let value = entries[key] else { return nil }
        used.insert(ByteBuffer(string: key))
        byteCount += value.byteCount
        guard byteCount <= Self.byteLimit else {
            throw .validation("The size of the substituted names and values has exceeded the limit of 2 MB")
        }
        return value
    }
}

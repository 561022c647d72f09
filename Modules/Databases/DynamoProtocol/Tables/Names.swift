import JSONText
import StateMachines
import TableItems

extension Parameters {
    func tableName() throws(TableError) -> String { try required("TableName").tableName() }
}

extension Parameter {
    /// Returns the name of a table, which may be given by its ARN. The region and the account do not matter.
    func tableName(needsARN: Bool = false) throws(TableError) -> String {
        let given: String = try text(0...1024)
        guard needsARN || given.utf8.starts(with: "arn:".utf8) else { return try checked(given) }
        let parts: [Substring] = given.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 6, parts[0] == "arn", parts[2] == "dynamodb", parts[5].hasPrefix("table/"),
            let table = try? checked(String(parts[5].dropFirst(6)))
        else { throw .validation("Invalid \(name): \(given) is not the ARN of a table") }
        return table
    }

    /// Returns the table after which this member is named.
    func nameAsTable() throws(TableError) -> String {
        var json: JSONWriter = JSONWriter(escaping: .letters)
        json.write(string: name.utf8.prefix(1025))
        return try Parameter(ByteBuffer(bytes: json.bytes), named: "TableName").tableName()
    }

    /// Returns the name of a table or an index.
    func resourceName() throws(TableError) -> String { try checked(String(buffer: bytes())) }

    /// Returns the name of an attribute in a schema.
    func attributeName() throws(TableError) -> String {
        let name: ByteBuffer = try bytes()
        try check(name.readableBytes, in: 1...255)
        return String(buffer: name)
    }

    func checked(_ name: String) throws(TableError) -> String {
        try check(name.utf8.count, in: 3...255)
        for byte in name.utf8 {
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "_", ".", "-": continue
            default: throw violation("satisfy regular expression pattern: [a-zA-Z0-9_.-]+")
            }
        }
        return name
    }
}

extension String {
    /// Compares bytes, where `==` takes the spellings of an accented letter for the same.
    func isSpelled(as other: String) -> Bool { utf8.elementsEqual(other.utf8) }
}

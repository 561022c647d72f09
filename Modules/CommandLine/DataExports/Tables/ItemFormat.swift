import CommandSupport

/// Names what a file has in place of items in DynamoDB's JSON.
enum ItemFormat {
    static let example: String = #"{"Item":{"id":{"S":"a"}}}"#
    static let ion: LineFlaw = LineFlaw(format: "is in Amazon Ion. Export the table with the format DYNAMODB_JSON.")
    static let incremental: LineFlaw = LineFlaw(
        format: "is from an incremental export, which has changes in place of items. Make a full export.")

    private static let types: Set<String> = ["S", "N", "B", "SS", "NS", "BS", "M", "L", "NULL", "BOOL"]

    /// Returns the type and the content of an attribute's value, or `nil` if it lacks its type.
    static func parts(of value: JSONSlice?) -> (name: String, value: JSONSlice)? {
        guard let members = value?.members, members.count == 1, types.contains(members[0].name) else { return nil }
        return members[0]
    }

    /// Returns the name of the first attribute whose value lacks its type.
    static func untypedAttribute(of item: JSONSlice) -> String? {
        item.members?.first { parts(of: $0.value) == nil }?.name
    }

    /// Recognizes an object that is not an item by the names of its members.
    static func flaw(ofObjectWith names: Set<String>) -> LineFlaw {
        if names.isSuperset(of: ["Keys", "Metadata"]) {
            incremental
        } else if !names.isDisjoint(with: ["manifestFilesS3Key", "dataFileS3Key"]) {
            LineFlaw(format: "is from the manifest of an export. Give the folder of that export.")
        } else if names == ["atomicExport"] {
            LineFlaw(format: "begins the export of an atomic database. Import it with --atomic-db in place of --table.")
        } else if names == ["export"] || names.isSuperset(of: ["key", "values"]) {
            LineFlaw(format: "is from an export of keys. Import it without --table.")
        } else if names.contains("Item") {
            LineFlaw(#"must have one "Item", as in \#(example)."#)
        } else {
            LineFlaw("is plain JSON, and not DynamoDB's, in which each value has its type: \(example).")
        }
    }

    /// Recognizes a file whose first item cannot be read.
    static func flaw(ofFileBeginningWith bytes: [UInt8]) -> LineFlaw? {
        if let flaw = LineFlaw(ofFileBeginningWith: bytes) { return flaw }
        let line = ExportLine.text(of: bytes).prefix { $0 != UInt8(ascii: "\n") }
        if line.starts(with: "$ion".utf8) || line.starts(with: "{Item:".utf8) { return ion }
        guard line.first != UInt8(ascii: "{"), line.contains(where: ",;\t".utf8.contains) else { return nil }
        return LineFlaw(
            format: "looks like CSV, which lacks the types of its values. Give DynamoDB's JSON, as from an export or "
                + "from a scan with --output json: \(example).")
    }
}

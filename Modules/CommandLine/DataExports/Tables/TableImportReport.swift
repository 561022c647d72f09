import CommandSupport

/// What an import has done with the items of its files.
package struct TableImportReport: Encodable {
    /// An item that does not fit some global indexes.
    struct Omission: Encodable {
        let file: String
        let line: Int
        /// In DynamoDB's JSON.
        let key: String
        let indexes: [String]
    }

    private static let omissionLimit: Int = 1000

    var imported: Int = 0
    /// Those of the imported items whose key the table had. Absent if the token may not read the table.
    var replaced: Int? = 0
    private(set) var omitted: Int = 0
    /// The first of these. Absent if there are none.
    private(set) var omittedItems: [Omission]?
    /// The fields beside `Item`, with the number of their lines. Absent if there are none.
    package var ignoredFields: [String: Int]?
    /// Absent unless a file records some.
    var defects: ExportDefects?

    mutating func add(_ omission: Omission) {
        omitted += 1
        if omitted <= Self.omissionLimit { omittedItems = (omittedItems ?? []) + [omission] }
    }

    package var text: String {
        let total = "imported \(Quantity.items(imported))\n"
        let warning: String = defects?.text ?? ""
        guard let replaced, replaced > 0 else { return total + warning }
        return total + "\(Quantity.count(UInt64(replaced))) of them replaced an item with the same key\n" + warning
    }
}

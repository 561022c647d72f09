import CommandSupport

/// Finds the items in the input of `aws dynamodb batch-write-item`, with or without its `RequestItems`.
struct WriteRequests {
    /// The table that the requests have named so far.
    private var table: String?

    /// Returns the items that an object puts; `nil` if it is not such an input.
    mutating func items(in object: JSONSlice) throws(LineFlaw) -> [JSONSlice]? {
        guard let tables = (object["RequestItems"] ?? object).members,
            tables.contains(where: { $0.value.elements.contains(where: Self.isRequest) })
        else { return nil }
        var items: [JSONSlice] = []
        for (name, list) in tables {
            guard name == table ?? name else {
                throw LineFlaw(format: "has requests for several tables. Give each of them a file of its own.")
            }
            table = name
            guard !list.elements.isEmpty else { throw Self.malformed }
            for request in list.elements {
                guard request["DeleteRequest"] == nil else {
                    throw LineFlaw(format: "has a DeleteRequest, but an import only puts items. Remove it.")
                }
                guard request.members?.count == 1, let put = request["PutRequest"], put.members?.count == 1,
                    let item = put["Item"]
                else { throw Self.malformed }
                items.append(item)
            }
        }
        return items
    }

    private static let malformed: LineFlaw = LineFlaw(
        format: #"must have only requests such as {"PutRequest":\#(ItemFormat.example)}."#)

    private static func isRequest(_ element: JSONSlice) -> Bool {
        element["PutRequest"] != nil || element["DeleteRequest"] != nil
    }
}

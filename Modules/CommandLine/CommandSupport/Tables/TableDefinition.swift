/// All of a table but its items: the members of the replies to `DescribeTable`, `DescribeTimeToLive` and
/// `ListTagsOfResource`, in one object.
package struct TableDefinition: Sendable {
    /// The value of a tag that marks a fragment: a table whose restore into a cluster of release 0.5 has not ended.
    package static let incompleteMark: JSONSlice = JSONSlice(string: "toystore restore is incomplete")

    package let json: JSONSlice
    package let table: JSONSlice
    /// The partition key, and the sort key if there is one.
    package let keyNames: [String]

    package init(_ json: JSONSlice) {
        (self.json, table) = (json, json["Table"] ?? JSONSlice("{}"))
        keyNames = Self.keyNames(of: table)
    }

    /// Returns the line for a table whose copy was made while it had a stream.
    package static func note(onStreamOf table: String) -> String {
        "the stream of \(table) is off: enable a new one with UpdateTable"
    }

    /// Returns the key of a table or an index.
    package static func keyNames(of description: JSONSlice) -> [String] {
        description["KeySchema"]?.elements.compactMap { $0["AttributeName"]?.string } ?? []
    }

    package var tags: [JSONSlice] { json["Tags"]?.elements ?? [] }
    package var isIncomplete: Bool { tags.contains { $0["Value"] == Self.incompleteMark } }
    package var hasStream: Bool { table["StreamSpecification"]?["StreamEnabled"] == JSONSlice("true") }
    package var isProtected: Bool { table["DeletionProtectionEnabled"] == JSONSlice("true") }

    /// The attribute of the time to live, if that is on.
    package var expiryAttribute: JSONSlice? {
        let expiry: JSONSlice? = json["TimeToLiveDescription"]
        return ["ENABLED", "ENABLING"].contains(expiry?["TimeToLiveStatus"]?.string) ? expiry?["AttributeName"] : nil
    }

    /// The `SSESpecification` that the table was given, whether or not its disks were encrypted.
    package var encryption: JSONSlice? {
        table["SSEDescription"].map {
            JSONSlice(members: [
                ("Enabled", JSONSlice("true")), ("SSEType", $0["SSEType"]), ("KMSMasterKeyId", $0["KMSMasterKeyArn"]),
            ])
        }
    }

    /// The parameters of `CreateTable`, without the name, the tags, the stream and the encryption.
    package var creation: [(String, JSONSlice?)] {
        let mode: JSONSlice? = table["BillingModeSummary"]?["BillingMode"]
        func shape(of part: JSONSlice) -> [(String, JSONSlice?)] {
            let capacity: JSONSlice? = mode?.string == "PAY_PER_REQUEST" ? nil : part["ProvisionedThroughput"]
            let units: JSONSlice? = capacity.map {
                JSONSlice(members: $0.picking(["ReadCapacityUnits", "WriteCapacityUnits"]))
            }
            return part.picking(["IndexName", "KeySchema", "Projection", "OnDemandThroughput", "WarmThroughput"]) + [
                ("ProvisionedThroughput", units)
            ]
        }
        var members: [(String, JSONSlice?)] =
            shape(of: table) + table.picking(["AttributeDefinitions", "DeletionProtectionEnabled"])
        for kind in ["LocalSecondaryIndexes", "GlobalSecondaryIndexes"] {
            let indexes: [JSONSlice] = table[kind]?.elements.map { JSONSlice(members: shape(of: $0)) } ?? []
            if !indexes.isEmpty { members.append((kind, JSONSlice(elements: indexes))) }
        }
        return members + [("BillingMode", mode), ("TableClass", table["TableClassSummary"]?["TableClass"])]
    }
}

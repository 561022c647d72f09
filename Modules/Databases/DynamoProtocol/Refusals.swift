import TableItems

/// What DynamoDB has and Toystore does not.
enum Refusals {
    private static let regions: String = "a table is replicated within its cluster, not between regions"
    private static let policies: String = "use tokens with grants for tables"
    private static let vectors: String = "tables have no vector indexes"

    /// The reasons, by parts of the names of operations.
    private static let operations: KeyValuePairs<String, String> = [
        "Kinesis": "it needs Amazon Kinesis",
        "Export": "use toystore export", "Import": "use toystore import", "Bulk": "use BatchWriteItem",
        "GlobalTable": regions, "Replica": regions, "ResourcePolicy": policies, "Vectors": vectors,
        "ContributorInsights": "it needs Amazon CloudWatch",
    ]

    private static let parameters: KeyValuePairs<String, String> = [
        "ReplicaUpdates": regions, "MultiRegionConsistency": regions, "GlobalTableWitnessUpdates": regions,
        "GlobalTableSourceArn": regions, "GlobalTableSettingsReplicationMode": regions,
        "DisassociationProtectionEnabled": regions, "ResourcePolicy": policies, "VectorIndexes": vectors,
        "VectorIndexUpdates": vectors,
    ]

    static func reply(to operation: String) -> DynamoReply {
        let name: String = String(decoding: operation.utf8.prefix(100), as: UTF8.self)
        let reason: String? = operations.first { part, _ in name.indices.contains { name[$0...].hasPrefix(part) } }?.1
        return DynamoReply(
            error: "UnknownOperationException",
            "Toystore does not support the operation \(name)" + (reason.map { ": \($0)" } ?? ""))
    }

    /// Throws if the parameters of a table ask for something that it cannot have.
    static func check(_ given: Parameters) throws(TableError) {
        func refusal(_ name: String, _ reason: String) -> TableError {
            .validation("Toystore does not support \(name): \(reason)")
        }
        for (name, reason) in parameters where given[name] != nil { throw refusal(name, reason) }
    }
}

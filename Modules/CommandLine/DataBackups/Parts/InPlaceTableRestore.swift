import Backup
import Causality
import ClusterClient
import CommandSupport
import Coordinator
import DataExports
import Ring
import StateMachines

/// Restores a table like a client, for a cluster with members of release 0.5. The table has a mark among its tags until
/// it is complete.
///
/// There, a deleted table leaves no trace. So the restore leaves the tombstone of a key, by which a later one knows not
/// to revive the table. Once the cluster has reaped that, every restore needs `--revive` anyway.
struct InPlaceTableRestore: RestoreTarget {
    private static let tagLimit: Int = 50

    let chunks: ChunkReader
    let table: RemoteTable
    let current: TableDefinition?
    let links: MemberLinks
    let wasRestored: Bool
    let leavesTombstone: Bool

    /// Returns the tables that have a tombstone. This comes first, because they may be reaped during the restore.
    static func recall(_ files: [TableFile], through links: MemberLinks) async throws -> Set<String> {
        var names: Set<String> = []
        for file in files
        where try await !links.contact.get(tombstone(of: file.table, in: links)).context.context.isEmpty {
            names.insert(file.table)
        }
        return names
    }

    func survey() -> OverwriteRule.Place {
        OverwriteRule.Place(current?.content ?? .nothing, history: wasRestored ? .thisCopy : .nothing)
    }

    func install(at pace: RestorePace, replacing _: Bool) async throws -> Bool {
        do {
            if current?.content == .data {
                try links.require(.tableDrafts, to: "replace table \(table.name) in one step")
            }
        } catch {
            throw error.adding("Or delete the table, and restore it then.")
        }
        do {
            try await clear()
            try await create(at: pace)
        } catch {
            throw CommandFailure(error, to: "restore table \(table.name)").adding("The table may be incomplete.")
        }
        return true
    }

    /// It has the cluster's ID, because a backup takes tombstones along to other clusters.
    private static func tombstone(of table: String, in links: MemberLinks) -> ByteBuffer {
        ByteBuffer(string: "toystore/restored-tables/\(links.cluster.configuration.clusterID)/\(table)")
    }

    /// Deletes a fragment, and waits until the name is free.
    private func clear() async throws {
        try await TableRestore.checkProtection(of: table, current)
        if current != nil { try await table.call("DeleteTable") }
        let end: ContinuousClock.Instant = .now + links.timeout
        while try await table.describe() != nil {
            guard .now < end else { throw CommandFailure(.cannotServe, "table \(table.name) is still being deleted.") }
            try await Task.sleep(for: .milliseconds(200))
        }
    }

    private func create(at pace: RestorePace) async throws {
        let definition: TableDefinition = try chunks.definition()
        // If the table has no room for another tag, the mark borrows the key of its last one.
        var tags: [JSONSlice] = definition.tags
        let lender: JSONSlice? = tags.count == Self.tagLimit ? tags.popLast() : nil
        let markKey: JSONSlice = lender?["Key"] ?? JSONSlice(string: "toystore:restore")
        tags.append(JSONSlice(members: [("Key", markKey), ("Value", TableDefinition.incompleteMark)]))

        let whole: JSONSlice = JSONSlice(members: definition.creation)
        let local: [JSONSlice] = whole["LocalSecondaryIndexes"]?.elements ?? []
        let creation = definition.creation.filter { $0.0 != "GlobalSecondaryIndexes" && $0.0 != "AttributeDefinitions" }
        let created: JSONSlice? = try await table.call(
            "CreateTable", creation + [attributes(of: [whole] + local, in: whole), ("Tags", JSONSlice(elements: tags))]
        )["TableDescription"]
        var writer: ItemWriter = ItemWriter(into: table, definition)
        var count: Int = 0
        try await chunks.forEachBatch(at: pace) { items in
            for item in items {
                count += 1
                try await writer.add(item, number: count)
            }
        }
        try await writer.flush()
        // These come after the items, of which they would refuse those that do not fit their keys.
        for index in whole["GlobalSecondaryIndexes"]?.elements ?? [] {
            let update: JSONSlice = JSONSlice(elements: [JSONSlice(members: [("Create", index)])])
            try await table.call(
                "UpdateTable", [attributes(of: [index], in: whole), ("GlobalSecondaryIndexUpdates", update)])
        }
        if let attribute = definition.expiryAttribute {
            let expiry: JSONSlice = JSONSlice(members: [("Enabled", JSONSlice("true")), ("AttributeName", attribute)])
            try await table.call("UpdateTimeToLive", [("TimeToLiveSpecification", expiry)])
        }
        try await awaitIndexes(of: created?["TableId"])

        if leavesTombstone { try await links.contact.delete(Self.tombstone(of: table.name, in: links)) }
        try await table.client.call(
            lender == nil ? "UntagResource" : "TagResource",
            [
                ("ResourceArn", created?["TableArn"]),
                (lender == nil ? "TagKeys" : "Tags", JSONSlice(elements: [lender ?? markKey])),
            ])
    }

    /// Returns the definitions of only those attributes that are in the keys of a table or of indexes.
    private func attributes(of owners: [JSONSlice], in whole: JSONSlice) -> (String, JSONSlice?) {
        let used: [JSONSlice?] = owners.flatMap { $0["KeySchema"]?.elements ?? [] }.map { $0["AttributeName"] }
        let all: [JSONSlice] = whole["AttributeDefinitions"]?.elements ?? []
        return ("AttributeDefinitions", JSONSlice(elements: all.filter { used.contains($0["AttributeName"]) }))
    }

    private func awaitIndexes(of id: JSONSlice?) async throws {
        while let state = try await table.describe(), state["TableId"] == id {
            let indexes: [JSONSlice] = state["GlobalSecondaryIndexes"]?.elements ?? []
            if indexes.allSatisfy({ $0["IndexStatus"]?.string == "ACTIVE" }) { return }
            try await Task.sleep(for: .seconds(1))
        }
        throw CommandFailure(.cannotServe, "table \(table.name) was deleted meanwhile, perhaps by another restore.")
    }
}

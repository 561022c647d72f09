import ClusterBackup
import CommandSupport
import DynamoProtocol
import Ring

/// Restores a table through a draft, so that the table with its name stays as it is until the new one is whole.
struct TableRestore: RestoreTarget {
    let file: TableFile
    let chunks: ChunkReader
    let table: RemoteTable
    /// The only table that it may replace.
    let current: TableDefinition?
    let wasRestoredInPlace: Bool
    let keepsExpiry: Bool
    let console: Console

    private var source: JSONSlice { JSONSlice(string: file.id.description) }

    var hasStream: Bool { current?.hasStream == true }

    func survey() async throws -> OverwriteRule.Place {
        try await Self.place(of: table, current, for: file.id, wasRestoredInPlace: wasRestoredInPlace)
    }

    /// Returns what the cluster has under a table's name, and whether it came from the copy with an ID.
    static func place(
        of table: RemoteTable, _ current: TableDefinition?, for id: UInt64, wasRestoredInPlace: Bool = false
    ) async throws -> OverwriteRule.Place {
        let source = JSONSlice(string: id.description)
        let last: JSONSlice? =
            try await table.call("DescribeTableSource")["Source"] ?? (wasRestoredInPlace ? source : nil)
        return OverwriteRule.Place(
            current?.content ?? .nothing, history: last.map { $0 == source ? .thisCopy : .anotherCopy } ?? .nothing)
    }

    func install(at pace: RestorePace, replacing: Bool) async throws -> Bool {
        try await Self.checkProtection(of: table, current)
        let definition: TableDefinition = try chunks.definition()
        let more: [(String, JSONSlice?)] = [
            ("Tags", JSONSlice(elements: definition.tags)), ("SSESpecification", definition.encryption),
            ("TimeToLiveAttribute", keepsExpiry ? definition.expiryAttribute : nil),
        ]
        let draft: JSONSlice? = try await table.call("BeginTableDraft", definition.creation + more)["Draft"]
        var effect: String = "The table is unchanged."
        do {
            try await chunks.forEachBatch(at: pace) {
                try await table.call("LoadTableDraft", [("Draft", draft), ("Items", JSONSlice(elements: $0))])
            }
            // The restore that has made a fragment may have completed it meanwhile.
            if !replacing, current != nil, try await table.definition()?.content == .data { return false }
            effect = "The table has either all of its old items, or all of the backup's."
            try await table.call(
                "InstallTableDraft",
                [
                    ("Draft", draft), ("ItemCount", JSONSlice("\(file.itemCount)")), ("Source", source),
                    ("ReplacedTableId", current?.table["TableId"]),
                ])
        } catch {
            // This frees the space early. Otherwise the draft runs out.
            _ = try? await table.call("DiscardTableDraft", [("Draft", draft)])
            if !replacing, (error as? TableClient.Refusal)?.type == "ResourceInUseException" { return false }
            throw CommandFailure(error, to: "restore table \(table.name)").adding(effect)
        }
        if let attribute = definition.expiryAttribute, !keepsExpiry {
            console.remark("the time to live of \(table.name) is off; in the backup, it uses \(attribute)\n")
        }
        if definition.hasStream, !hasStream { console.remark(TableDefinition.note(onStreamOf: table.name) + "\n") }
        return true
    }

    /// Throws if a table is protected against deletion. A fragment loses its protection, which a restore has given it.
    static func checkProtection(of table: RemoteTable, _ current: TableDefinition?) async throws {
        guard let current, current.isProtected else { return }
        guard current.isIncomplete else {
            let advice: String = "Switch that off with UpdateTable, or give another name with --as."
            throw CommandFailure(.usage, "table \(table.name) has deletion protection. \(advice)")
        }
        try await table.call("UpdateTable", [("DeletionProtectionEnabled", JSONSlice("false"))])
    }
}

extension Console {
    /// Warns if a table with an `SSESpecification` is about to reach disks that are not declared encrypted.
    func remark(onEncryptionOf table: String, through links: MemberLinks) {
        guard let objection = ClusterDisks(of: links.cluster.membership.records).objection else { return }
        remark("table \(table) asks for encryption, but \(objection)\n")
    }
}

extension TableDefinition {
    var content: OverwriteRule.Place.Content { isIncomplete ? .fragment : .data }
}

import JSONText
import TableItems

/// The operations on named backups. A backup has the grants of its table's name.
enum BackupCalls {
    static func create(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let table = try given.tableName()
        let member = try given.required("BackupName")
        let name = try member.text(3...255)
        guard name.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "_./-".contains($0)) }) else {
            throw member.violation("satisfy regular expression pattern: [a-zA-Z0-9_./-]+")
        }
        let access = DynamoCall.Access(table: table, reads: true, writes: true)
        return Translation([access], work: .createBackup(table: table, name: name)) { answer, json in
            guard case .backup(let backup) = answer else { throw Translation.mismatch }
            json.object("BackupDetails") { backup.writeDetails(in: origin.region(), to: &$0) }
        }
    }

    static func describe(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let arn = try BackupARN(given.required("BackupArn"))
        let access = DynamoCall.Access(table: arn.table, reads: true)
        return Translation([access], work: .describeBackup(arn), reply: description(for: origin))
    }

    static func delete(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let arn = try BackupARN(given.required("BackupArn"))
        let access = DynamoCall.Access(table: arn.table, reads: true, writes: true)
        return Translation([access], work: .deleteBackup(arn), reply: description(for: origin))
    }

    static func list(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let isWanted = try filter(given)
        let limit = try given["Limit"]?.integer(1...100) ?? Int.max
        return Translation([], work: .listBackups) { answer, json in
            guard case .backups(let all) = answer else { throw Translation.mismatch }
            let backups = all.filter { isWanted($0.arn) }.sorted { $0.arn.precedes($1.arn) }
            let region = origin.region()
            json.objects("BackupSummaries", backups.prefix(limit)) { $1.writeSummary(in: region, to: &$0) }
            if backups.count > limit { json.write("LastEvaluatedBackupArn", backups[limit - 1].arn.text(in: region)) }
        }
    }

    private static func filter(_ given: Parameters) throws(TableError) -> @Sendable (BackupARN) -> Bool {
        let types: KeyValuePairs<String, Bool> = ["USER": true, "SYSTEM": false, "AWS_BACKUP": false, "ALL": true]
        let hasUsers = try given["BackupType"]?.choice(types) ?? true
        let table = try given["TableName"]?.tableName()
        let first = try given["TimeRangeLowerBound"]?.time() ?? 0
        let end = try given["TimeRangeUpperBound"]?.time() ?? UInt64.max
        guard first <= end else { throw .validation("TimeRangeLowerBound must not be after TimeRangeUpperBound") }
        let start = try given["ExclusiveStartBackupArn"].map { (arn) throws(TableError) in try BackupARN(arn) }
        return { arn in
            guard hasUsers, table == nil || table == arn.table, (first..<end).contains(arn.time) else { return false }
            return start?.precedes(arn) ?? true
        }
    }

    private static func description(for origin: DynamoCall.Origin) -> TableBackupCall.Writer {
        { answer, json in
            guard case .backup(let backup) = answer else { throw Translation.mismatch }
            try json.object("BackupDescription") { try backup.writeDescription(in: origin.region(), to: &$0) }
        }
    }
}

import JSONText
import TableEngine
import TableItems

/// The operations on a table's point-in-time recovery.
enum ContinuousBackupCalls {
    private static let dayLimit: Int = 35

    static func describe(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let name = try given.tableName()
        var translation = Translation(describing: name) { _, _, json in
            write(status: "DISABLED", to: &json) { $0.write("PointInTimeRecoveryStatus", "DISABLED") }
        }
        translation.absence = { .tableNotFound($0) }
        translation.backupCall = TableBackupCall(.describeRecovery(table: name), write: writeRecovery)
        return translation
    }

    static func update(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let name = try given.tableName()
        let wanted = try given.required("PointInTimeRecoverySpecification").members()
        let isEnabled = try wanted.required("PointInTimeRecoveryEnabled").flag()
        let days = try wanted["RecoveryPeriodInDays"]?.integer(1...dayLimit)
        let stored: Int? = isEnabled ? days ?? dayLimit : nil
        let edit = Translation.edit(of: name) { _, settings in settings.recoveryDays = stored }
        return Translation(
            [DynamoCall.Access(table: name, writes: true)],
            work: .updateRecovery(table: name, days: isEnabled ? days : nil, edit), reply: writeRecovery)
    }

    private static func writeRecovery(_ answer: TableBackupAnswer, to json: inout JSONWriter) throws {
        guard case .recovery(let table, let window, let keptDays) = answer else { throw Translation.mismatch }
        let days = try TableSettings(of: table).recoveryDays
        write(status: "ENABLED", to: &json) { json in
            json.write("PointInTimeRecoveryStatus", days == nil ? "DISABLED" : "ENABLED")
            guard let days else { return }
            if keptDays > 0 { json.write("RecoveryPeriodInDays", literal: min(days, keptDays)) }
            json.write("EarliestRestorableDateTime", time: window?.lowerBound)
            json.write("LatestRestorableDateTime", time: window?.upperBound)
        }
    }

    private static func write(status: String, to json: inout JSONWriter, recovery: (inout JSONWriter) -> Void) {
        json.object("ContinuousBackupsDescription") { json in
            json.write("ContinuousBackupsStatus", status)
            json.object("PointInTimeRecoveryDescription", recovery)
        }
    }
}

extension Table {
    /// Whether its point-in-time recovery is on.
    package var hasRecovery: Bool { (try? TableSettings(of: self))?.recoveryDays != nil }
}

import JSONText
import TableEngine
import TableItems

/// A backup that `CreateBackup` has made. What is unknown about it is left out of replies.
package struct BackupDescription: Sendable {
    package enum Status: String, Sendable {
        case creating = "CREATING"
        case available = "AVAILABLE"
        case deleted = "DELETED"
    }

    let arn: BackupARN
    private let name: String
    private let status: Status
    private let tableID: UInt64
    package var tableTime: UInt64?
    package var size: TableSize?
    package var source: Table?

    package init(_ arn: BackupARN, name: String, status: Status, tableID: UInt64) {
        self.arn = arn
        self.name = name
        self.status = status
        self.tableID = tableID
    }

    func writeDetails(in region: String, to json: inout JSONWriter) {
        json.write("BackupArn", arn.text(in: region))
        json.write("BackupName", name)
        json.write("BackupStatus", status.rawValue)
        json.write("BackupType", "USER")
        json.write("BackupCreationDateTime", time: arn.time)
        json.write("BackupSizeBytes", literal: size?.byteCount)
    }

    func writeSummary(in region: String, to json: inout JSONWriter) {
        let uuid: String? = tableTime.map { TableDescription.uuid(id: tableID, creationTime: $0) }
        json.write("TableName", arn.table)
        json.write("TableArn", TableDescription.arn(of: arn.table, in: region))
        json.write("TableId", uuid)
        writeDetails(in: region, to: &json)
    }

    func writeDescription(in region: String, to json: inout JSONWriter) throws(TableError) {
        json.object("BackupDetails") { writeDetails(in: region, to: &$0) }
        guard let source else { return }
        try TableDescription(source, sizes: size.map { [$0] }, region: region).writeAsSource(to: &json)
    }
}

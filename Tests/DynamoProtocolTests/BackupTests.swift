import StateMachines
import TableItems
import Testing

@testable import DynamoProtocol

@Suite struct BackupTests {
    let client = Client()

    @Test func `a flawed request is refused before it reaches the archive`() {
        client.refuses("CreateBackup", ["": "not be null", "BackupName:'a b c'": "pattern"])
        client.refuses("DeleteBackup", ["BackupArn:'arn:aws:dynamodb:r:0:table/books/backup/1-x'": "not the ARN"])
        client.refuses("ListBackups", ["TimeRangeLowerBound:2,TimeRangeUpperBound:1.5": "must not be after"])
        client.refuses("ListBackups", ["TimeRangeLowerBound:1e999": "seconds"], as: "Serialization")
        client.refuses(
            "RestoreTableToPointInTime",
            [
                "UseLatestRestorableTime:true,RestoreDateTime:1": "either", "UseLatestRestorableTime:false": "either",
                "SourceTableArn:'arn:aws:dynamodb:r:0:table/other'": "either",
                "SSESpecificationOverride:{Enabled:true}": "--disks-are-encrypted",
            ], after: "SourceTableName:'books',TargetTableName:'copy',")
    }

    @Test func `a restore reads its source, and writes its target`() throws {
        let call = try DynamoCall(
            operation: "RestoreTableToPointInTime",
            body: ByteBuffer(string: #"{"SourceTableName":"books","TargetTableName":"copy"}"#),
            from: DynamoCall.Origin(caller: "", isRetry: false, region: "north", host: "node:1"))
        let wanted = [DynamoCall.Access(table: "books", reads: true), DynamoCall.Access(table: "copy", writes: true)]
        #expect(call.accesses == wanted)
    }

    @Test func `settings have the second format only while they need it`() throws {
        var settings = TableSettings()
        let first = Array(settings.packed.readableBytesView)
        #expect(first[0] == 1)
        settings.recoveryDays = 35
        settings.origin = RestoreOrigin(archive: 1, point: 2, tableID: 3, tableName: "a", time: 4)
        settings.origin?.backup = BackupARN(table: "b", time: 5, id: 6)
        settings.origin?.failure = "c"
        let high = [UInt8](repeating: 0, count: 7)
        let fields: [[UInt8]] = [
            [2], Array(first[1...]), [1, 35, 1], high, [1, 2], high, [3, 1, 97], high, [4, 1, 1, 98], high, [5], high,
            [6, 0, 1, 1, 99],
        ]
        let second = ByteBuffer(bytes: fields.joined())
        #expect(settings.packed == second)
        #expect(try TableSettings(packed: second) == settings)
    }
}

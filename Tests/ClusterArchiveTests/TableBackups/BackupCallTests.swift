import Causality
import DynamoProtocol
import Foundation
import GroupSnapshots
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import Testing

@testable import ClusterArchive
@testable import Standby

@Suite struct BackupCallTests {
    private let client: BackupClient
    private var cluster: ArchivedCluster { client.cluster }

    init() throws { client = try BackupClient() }

    private func recovery(_ value: String) -> String {
        "'PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':\(value)}"
    }

    @Test func `a backup has the last write, and outlives its table`() throws {
        try cluster.set("3", to: "last", in: "orders")
        let arn = client.backUp()
        try cluster.set("3", to: "later", in: "orders")
        client.expect("DeleteTable", has: "DELETING")
        client.expect("DescribeBackup", arn, has: arn, "'ItemCount':4", "'KeyType':'HASH'")
        client.expect(
            "RestoreTableFromBackup", arn + ",'TargetTableName':'orders'",
            has: "'TableStatus':'ACTIVE'", "'ItemCount':4", "SourceBackupArn", "'RestoreInProgress':false")
        client.expect("Scan", has: "'last'", lacks: "later")
        client.expect("DeleteBackup", arn, has: "DELETED", "SourceTableDetails")
        client.expect("DescribeBackup", arn, has: "BackupNotFound")
    }

    @Test func `a listing has pages, and an ARN opens no backup of another table`() throws {
        try cluster.create("hidden")
        let first = client.backUp()
        let forged = client.backUp("hidden").replacing("hidden", with: "orders")
        let second = client.backUp()
        let page = client.expect("ListBackups", "'Limit':1", on: nil, has: first, "TableId", "BackupSizeBytes")
        let start = "'ExclusiveStartBackupArn':" + BackupClient.value(of: "LastEvaluatedBackupArn", in: page)
        client.expect("ListBackups", start + ",'Limit':1", on: nil, has: second, lacks: "LastEvaluated")
        let time = BackupClient.value(of: "BackupCreationDateTime", in: page)
        client.expect("ListBackups", "'TimeRangeLowerBound':\(time)", has: first, second)
        client.expect("ListBackups", "'TimeRangeUpperBound':\(time)", has: "[]")
        client.expect("ListBackups", "'BackupType':'SYSTEM'", has: "[]")
        for operation in ["DescribeBackup", "DeleteBackup", "RestoreTableFromBackup"] {
            client.expect(operation, forged + ",'TargetTableName':'copy'", has: "BackupNotFound")
        }
    }

    @Test func `a retry counts once, also while the first attempt is under way`() throws {
        client.origin.invocation = "1"
        client.begin("CreateBackup", "'BackupName':'old'") { _ in }
        client.origin.isRetry = true
        let arn = client.backUp()
        #expect(client.backUp() == arn)
        let backups = try cluster.wait(NamedBackups(in: cluster.logbook).list)
        #expect(backups.count == 1)
        for operation in ["RestoreTableFromBackup", "DeleteBackup"] {
            for isRetry in [false, true] {
                client.origin.isRetry = isRetry
                client.expect(operation, arn + ",'TargetTableName':'copy'", has: "BackupArn", lacks: "Exception")
            }
        }
        client.origin.isRetry = false
        client.expect("DeleteBackup", arn + ",'TargetTableName':'copy'", has: "BackupNotFound")
        cluster.scheduler.epoch += 601_000
        BackupReceipt.sweep(cluster.logbook)
        cluster.run(1)
        let rows = try cluster.wait { cluster.logbook.rows([.receipt], then: $0) }
        #expect(rows[.receipt] == nil)
    }

    @Test func `a table stays while its backup waits for the archiver`() {
        cluster.stop()
        let arn = client.backUp(as: "CREATING")
        client.expect("RestoreTableFromBackup", arn + ",'TargetTableName':'copy'", has: "BackupInUse")
        client.expect("DeleteTable", has: "ResourceInUse")
        client.expect("DeleteBackup", arn, has: "DELETED")
        client.expect("DeleteTable", has: "DELETING")
    }

    @Test func `a logbook that fails does not keep a table`() {
        cluster.fail(as: .damaged) { _, group in group == Logbook.group }
        client.expect("DeleteTable", has: "DELETING")
    }

    @Test func `recovery claims only the days and the times that can be restored`() {
        let update = "UpdateContinuousBackups"
        client.expect("DescribeContinuousBackups", has: "BackupsStatus':'ENABLED'", "'DISABLED'}}")
        client.expect(update, recovery("true"), on: "absent", has: "TableNotFoundException")
        client.expect(update, recovery("true,'RecoveryPeriodInDays':8"), has: "Validation", "--archive-keep 8d")
        client.expect(update, recovery("true,'RecoveryPeriodInDays':2"), has: "Days':2")
        let reply = client.expect(update, recovery("true"), has: "Days':7", "Earliest", "Latest")
        let times = ["Earliest", "Latest"].map { BackupClient.value(of: $0 + "RestorableDateTime", in: reply) }
        let wholeSeconds = String(times[0].prefix { $0 != "." })
        for (number, time) in (times + [wholeSeconds]).enumerated() {
            client.expect(
                "RestoreTableToPointInTime",
                "'SourceTableName':'orders','TargetTableName':'copy\(number)','RestoreDateTime':\(time),"
                    + "'BillingModeOverride':'PAY_PER_REQUEST'", has: "'ItemCount':3")
        }
        client.expect(update, recovery("false"), has: "'DISABLED'}}")
    }

    @Test func `a table with recovery is deleted after a point with its last write`() throws {
        client.expect("UpdateContinuousBackups", recovery("true"), has: "Latest")
        try cluster.set("3", to: "last", in: "orders")
        client.expect("DeleteTable", has: "DELETING")
        client.expect(
            "RestoreTableToPointInTime", "'SourceTableName':'orders','TargetTableName':'orders'", has: "'ItemCount':4")
        client.expect("DescribeContinuousBackups", has: "'DISABLED'}}")
    }
}

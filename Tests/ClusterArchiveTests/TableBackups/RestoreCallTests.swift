import Causality
import DynamoProtocol
import Foundation
import GroupSnapshots
import IdealComponents
import Ring
import RowGroups
import StateMachines
import TableEngine
import Testing

@testable import ClusterArchive
@testable import Standby

@Suite struct RestoreCallTests {
    private let client: BackupClient
    private let toTime = "RestoreTableToPointInTime"
    private let names = "'SourceTableName':'orders','TargetTableName':'copy'"
    private var cluster: ArchivedCluster { client.cluster }

    init() throws { client = try BackupClient() }

    /// Orders a restore that no node runs yet, and returns its backup.
    @discardableResult
    private func order() -> String {
        let arn = client.backUp()
        client.desk.runsRestores = false
        client.expect("RestoreTableFromBackup", "\(arn),\(names)", has: "CREATING", "'RestoreInProgress':true")
        return arn
    }

    private func isInstallation(_ request: TableRequest) -> Bool {
        if case .draft(.installOver) = request { true } else { false }
    }

    @Test func `the latest state has the last write, and an earlier time lacks it`() throws {
        try cluster.set("3", to: "last", in: "orders")
        client.expect(toTime, names + ",'UseLatestRestorableTime':true", has: "'ItemCount':4")
        client.expect(toTime, names, has: "TableAlreadyExists")
        cluster.run(2)
        let time = cluster.scheduler.time.wall / 1000
        try cluster.set("3", to: nil, in: "orders")
        let other = "'SourceTableName':'orders','TargetTableName':'other','RestoreDateTime':"
        client.expect(toTime, other + "\(time + 60)", has: "InvalidRestoreTime")
        client.expect(toTime, other + "\(time - 60)", has: "InvalidRestoreTime")
        client.expect(toTime, other + "\(time)", has: "'ItemCount':4")
        client.expect(toTime, "'SourceTableName':'absent','TargetTableName':'none'", has: "SourceTableNotFound")
    }

    @Test func `the latest restorable time gives its point, also without its milliseconds`() throws {
        cluster.scheduler.run(for: .milliseconds(1200))
        try cluster.set("3", to: "last", in: "orders")
        _ = client.backUp()
        let recovery = "'PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':true}"
        let reply = client.expect("UpdateContinuousBackups", recovery, has: "LatestRestorableDateTime")
        let time = BackupClient.value(of: "LatestRestorableDateTime", in: reply).prefix { $0 != "." }
        try cluster.set("3", to: nil, in: "orders")
        client.expect(toTime, names + ",'RestoreDateTime':\(time)", has: "'ItemCount':4")
    }

    @Test func `a time in a long outage of the archive is refused`() throws {
        cluster.stop()
        try cluster.set("3", to: "unseen", in: "orders")
        cluster.run(320)
        let time = cluster.scheduler.time.wall / 1000 - 1
        cluster.start()
        client.expect(toTime, names + ",'RestoreDateTime':\(time)", has: "InvalidRestoreTime", "in a gap")
    }

    @Test func `overrides apply, and tags, protection and the time to live stay behind`() {
        let index =
            "{'IndexName':'values','KeySchema':[{'AttributeName':'v','KeyType':'HASH'}],"
            + "'Projection':{'ProjectionType':'ALL'}}"
        let resource = "'ResourceArn':'arn:aws:dynamodb:r:0:table/"
        client.expect(
            "UpdateTable",
            "'AttributeDefinitions':[{'AttributeName':'v','AttributeType':'S'}],'DeletionProtectionEnabled':true,"
                + "'GlobalSecondaryIndexUpdates':[{'Create':\(index)}]", has: "IndexArn")
        client.expect("TagResource", resource + "orders','Tags':[{'Key':'a','Value':'b'}]", lacks: "Exception")
        client.expect("UpdateTimeToLive", "'TimeToLiveSpecification':{'AttributeName':'t','Enabled':true}", has: "true")
        let billing =
            "'BillingModeOverride':'PROVISIONED',"
            + "'ProvisionedThroughputOverride':{'ReadCapacityUnits':7,'WriteCapacityUnits':8}"
        client.expect(toTime, "\(names),\(billing)", has: "must be specified for index")
        client.expect(
            toTime, "\(names),\(billing),'GlobalSecondaryIndexOverride':[]",
            has: "'ReadCapacityUnits':7", "'DeletionProtectionEnabled':false", lacks: "IndexName")
        client.expect("ListTagsOfResource", resource + "copy'", has: "[]")
        client.expect("DescribeTimeToLive", on: "copy", has: "DISABLED")
        client.expect("DeleteTable", on: "copy", has: "DELETING")
        client.expect(toTime, "\(names),'GlobalSecondaryIndexOverride':[\(index)]", has: "'IndexStatus':'ACTIVE'")
        client.expect("Scan", "'IndexName':'values'", on: "copy", has: "'Count':3")
    }

    @Test func `a restore inherits encryption on any disks unless it is overridden, and a backup claims none`() throws {
        let declared = Capabilities([.own, .encryptedDisks]).announcement(by: Release.version)
        let disks = ClusterDisks(of: try IdealStandby(version: declared).ring.members)
        client.origin.disks = { disks }
        client.expect("UpdateTable", "'SSESpecification':{'KMSMasterKeyId':'first'}", has: "'Status':'ENABLED'")
        client.expect("DescribeBackup", client.backUp(), has: "SourceTableDetails", lacks: "SSEDescription")
        let override = names + ",'SSESpecificationOverride':"
        client.expect(toTime, override + "{'KMSMasterKeyId':'second'}", has: "'ENABLED','KMSMasterKeyArn':'second'")
        client.origin.disks = { .undeclared }
        client.expect(toTime, names + ",'TargetTableName':'kept'", has: "'DISABLED','KMSMasterKeyArn':'first'")
        client.expect(
            toTime, override + "{'Enabled':false},'TargetTableName':'plain'", has: "ACTIVE", lacks: "SSEDescription")
    }

    @Test func `a placeholder keeps its name and its backup, takes no items, and is not archived`() throws {
        let arn = order()
        client.expect("ListTables", has: "'copy'")
        client.expect("DescribeTable", on: "copy", has: "CREATING", "RestoreSummary")
        client.expect("PutItem", "'Item':{'p':{'S':'a'}}", on: "copy", has: "ResourceNotFound")
        client.expect("UpdateTable", "'DeletionProtectionEnabled':true", on: "copy", has: "is being restored")
        client.expect(toTime, names, has: "TableInUse")
        client.expect("DeleteBackup", arn, has: "BackupInUse")
        client.expect(toTime, "'SourceTableName':'orders','TargetTableName':'second'", has: "CREATING")
        client.expect(toTime, "'SourceTableName':'orders','TargetTableName':'third'", has: "LimitExceeded")
        #expect(try cluster.restore() == cluster.state)
        client.expect("DeleteTable", on: "copy", has: "DELETING")
        client.expect("DeleteBackup", arn, has: "DELETED")
    }

    @Test func `a deletion just before the installation cancels the restore`() throws {
        order()
        client.passes = { request in
            if isInstallation(request) { try? cluster.drop("copy") }
            return true
        }
        client.desk.runsRestores = true
        cluster.run(5)
        client.expect("DescribeTable", on: "copy", has: "ResourceNotFound")
        #expect(try client.jobs() == [])
    }

    @Test func `another node takes over, and the late installation of the first changes nothing`() throws {
        order()
        var late: TableRequest?
        client.passes = { request in
            if isInstallation(request) { late = request }
            return late == nil
        }
        client.desk.runsRestores = true
        cluster.run(3)
        client.passes = { _ in true }
        client.makeDesk().runsRestores = true
        cluster.run(14)
        try cluster.set("3", to: "new", in: "copy")
        let installation = try #require(late)
        _ = cluster.groups.tables.perform(installation)
        client.expect("Scan", on: "copy", has: "'Count':4")
        #expect(try client.jobs() == [])
    }

    @Test func `a long restore goes on while the role moves, and is not repeated`() throws {
        order()
        cluster.stop()
        cluster.bucket.fate = { _ in .succeeds(after: .seconds(10)) }
        var drafts = 0
        client.passes = { request in
            if case .draft(.begin) = request { drafts += 1 }
            return true
        }
        let desks = [client.desk, client.makeDesk()]
        for turn in 0..<16 {
            desks[turn % 2].runsRestores = true
            cluster.run(15)
            desks[turn % 2].runsRestores = false
        }
        client.expect("Scan", on: "copy", has: "'Count':3")
        #expect(drafts == 1)
        #expect(try cluster.wait { RestoreJobs.read(from: cluster.logbook, then: $0) }.lease == nil)
        #expect(try client.jobs() == [])
    }

    @Test func `a node without the role leaves a failing restore to another`() {
        order()
        cluster.failBucket { _ in true }
        client.desk.runsRestores = true
        cluster.run(2)
        client.desk.runsRestores = false
        cluster.run(4)
        cluster.heal()
        cluster.run(3)
        client.expect("DescribeTable", on: "copy", has: "CREATING")
        client.makeDesk().runsRestores = true
        cluster.run(3)
        client.expect("Scan", on: "copy", has: "'Count':3")
    }

    @Test(arguments: [ArchiveFailure.Kind.unavailable, .inaccessible, .absent])
    func `a restore outlasts a short outage of the bucket`(kind: ArchiveFailure.Kind) {
        order()
        (cluster.bucket.store.refusesAll, cluster.bucket.store.refusal) = (true, kind)
        client.desk.runsRestores = true
        cluster.run(4)
        cluster.bucket.store.refusesAll = false
        cluster.run(5)
        client.expect("Scan", on: "copy", has: "'Count':3")
    }

    @Test func `a failed restore shows its reason, and can be ordered again`() throws {
        let members = "\(client.backUp()),\(names)"
        cluster.stop()
        let files = cluster.files
        for name in cluster.names(in: "data") { cluster.files[name] = nil }
        client.expect("RestoreTableFromBackup", members, has: "RestoreFailed", "data/")
        client.expect("DescribeTable", on: "copy", has: "ARCHIVED", "data/", "'RestoreInProgress':false")
        cluster.run(2)
        #expect(try client.jobs() == [])
        cluster.files = files
        client.expect("RestoreTableFromBackup", members, has: "'ItemCount':3")
    }

    @Test func `the job of a node that dies before its placeholder runs out`() {
        let arn = client.backUp()
        client.passes = { if case .edit = $0 { false } else { true } }
        client.begin("RestoreTableFromBackup", "\(arn),\(names)") { _ in }
        cluster.run(3)
        client.expect("DeleteBackup", arn, has: "BackupInUse")
        cluster.run(12)
        client.expect("DeleteBackup", arn, has: "DELETED")
    }
}

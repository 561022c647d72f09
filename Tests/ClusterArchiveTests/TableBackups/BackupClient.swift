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

/// Calls DynamoDB's operations at an ideal cluster whose table `orders` has three items. Its JSON has single quotes.
final class BackupClient: TableBackupPort {
    let cluster: ArchivedCluster
    var origin = DynamoCall.Origin(caller: "", isRetry: false, region: "north", host: "node:1")
    /// Sees each request of a desk for the tables, and says whether it is performed and answered.
    var passes: (TableRequest) -> Bool = { _ in true }
    private(set) lazy var desk: TableBackupDesk = makeDesk()

    init() throws {
        cluster = try ArchivedCluster()
        // So only a call gets a point in time.
        cluster.settings.interval = .seconds(100)
        cluster.start()
        desk.runsRestores = true
        expect("UpdateTable", "'BillingMode':'PAY_PER_REQUEST'", has: "ACTIVE")
    }

    func makeDesk() -> TableBackupDesk {
        var limits = TableBackupLimits()
        limits.attemptPause = .seconds(1)
        limits.orderTime = .seconds(10)
        limits.jobs = 2
        return TableBackupDesk(
            cluster.settings, limits: limits, node: self, bucket: cluster.bucket,
            scratch: MemoryBucket(scheduler: cluster.scheduler), scheduler: cluster.scheduler)
    }

    func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void) {
        cluster.perform(request, on: group, then: next)
    }

    func perform(_ request: TableRequest, then next: @escaping (TableOutcome) -> Void) {
        cluster.scheduler.after(.milliseconds(1)) { [self] in
            if passes(request) { next(cluster.groups.tables.perform(request)) }
        }
    }

    func begin(
        _ operation: String, _ members: String, on table: String? = "orders", then next: @escaping (String) -> Void
    ) {
        let named: String = table.map { "'\($0)'" } ?? "null"
        let body = "{'TableName':\(named)\(members.isEmpty ? "" : ",")\(members)}".replacing("'", with: "\"")
        let finish: (DynamoReply) -> Void = { next(String(buffer: $0.body).replacing("\"", with: "'")) }
        let call: DynamoCall
        do { call = try DynamoCall(operation: operation, body: ByteBuffer(string: body), from: origin) } catch {
            return finish(error)
        }
        guard let backup = call.backupCall else {
            return finish(call.reply(to: call.request.map { cluster.groups.tables.perform($0) }) { _ in true })
        }
        desk.serve(backup.request) { outcome in finish(backup.reply(to: outcome) { $0 != "hidden" }) }
    }

    /// Expects a reply with some texts, and without another.
    @discardableResult
    func expect(
        _ operation: String, _ members: String = "", on table: String? = "orders", has texts: String...,
        lacks unwanted: String = "InternalServerError", at location: SourceLocation = #_sourceLocation
    ) -> String {
        let reply: String = cluster.scheduler.result { begin(operation, members, on: table, then: $0) }
        let fits = texts.allSatisfy { reply.contains($0) } && !reply.contains(unwanted)
        #expect(fits, "\(operation) gets \(reply)", sourceLocation: location)
        return reply
    }

    /// Creates a backup, and returns the member that names it.
    func backUp(_ table: String = "orders", as status: String = "AVAILABLE") -> String {
        let reply = expect("CreateBackup", "'BackupName':'old'", on: table, has: status)
        return "'BackupArn':" + Self.value(of: "BackupArn", in: reply)
    }

    func jobs() throws -> [RestoreJob] { try cluster.wait { RestoreJobs.read(from: cluster.logbook, then: $0) }.all }

    static func value(of name: String, in reply: String) -> String {
        let rest: String = reply.components(separatedBy: "'\(name)':").dropFirst().first ?? "null"
        return String(rest.prefix { $0 != "," && $0 != "}" })
    }
}

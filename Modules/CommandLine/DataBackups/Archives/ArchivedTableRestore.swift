import ArchivePlaces
import ClusterArchive
import ClusterBackup
import CommandSupport
import Standby
import StateMachines
import TableEngine
import TableItems

/// Restores a table of an archive by a `TableLoad`.
struct ArchivedTableRestore: RestoreTarget {
    private let table: Table
    private let rows: PartRows
    private let source: UInt64
    private let client: ApplyClient
    private let remote: RemoteTable
    /// The only table that it may replace.
    private let currentID: UInt64?
    private let current: TableDefinition?
    private let installed: () -> Void

    init(
        _ table: Table, from rows: PartRows, source: UInt64, through links: MemberLinks, installed: @escaping () -> Void
    ) async throws {
        self.table = table
        self.rows = rows
        self.source = source
        self.installed = installed
        client = ApplyClient(links)
        remote = RemoteTable(table.schema.name, through: links)
        // The ID comes first, so that it is never that of a table which the survey has not seen.
        currentID = try await client.id(ofTable: table.schema.name)
        current = try await remote.definition()
    }

    var hasStream: Bool { current?.hasStream == true }

    func survey() async throws -> OverwriteRule.Place { try await TableRestore.place(of: remote, current, for: source) }

    func install(at pace: RestorePace, replacing: Bool) async throws -> Bool {
        try await TableRestore.checkProtection(of: remote, current)
        let loop = rows.loop
        let load = try await makeLoad(at: pace)
        // This task is not cancelled, so that the load has the time to discard its draft.
        let task: Task<Int, any Error> = Task { try await loop.run { load.value.run(then: $0) } }
        let result = await withTaskCancellationHandler {
            await task.result
        } onCancel: {
            loop.execute { load.value.cancel() }
        }
        let cause: any Error
        do {
            _ = try result.get()
            installed()
            return true
        } catch TableLoad.Failure.cluster(let failure) {
            if failure.kind == .occupied, !replacing { return false }
            cause = failure
        } catch TableLoad.Failure.archive(let failure) {
            cause = failure
        }
        let isUncertain = try await loop.read { load.value.mayBeInstalled }
        throw CommandFailure(cause, to: "restore table \(remote.name)").adding(
            isUncertain
                ? "The table has either all of its old items, or all of the archive's." : "The table is unchanged.")
    }

    private func makeLoad(at pace: RestorePace) async throws -> JobLoop.Held<TableLoad> {
        let send: @Sendable (ApplyRequest.TableDraft) async -> ApplyAnswer = { [client] request in
            let answer = await client.send(.draft(request))
            if case .load(_, let items) = request, answer == .done {
                pace.progress.advance(by: items.reduce(0) { $0 + $1.readableBytes })
            }
            return answer
        }
        return try await rows.loop.hold { [table, rows, source, currentID] in
            var limits = TableLoad.Limits()
            limits.bytesPerSecond = pace.rate?.bytesPerSecond
            return TableLoad(
                table, from: rows.reader.value, source: source, replacing: currentID, scheduler: rows.loop,
                limits: limits
            ) { request, next in rows.loop.call({ await send(request) }, then: next) }
        }
    }
}

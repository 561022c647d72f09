import ArchivePlaces
import ClusterArchive
import DynamoProtocol
import FoundationEssentials
import GroupSnapshots
import NIOCore
import NodeGate
import NodeRequests
import Ring
import RowGroups
import Standby
import Synchronization
import TableEngine

/// Runs a node's `TableBackupDesk` on the archiver's loop.
// Unchecked, because the desk is only used on that loop.
final class TableBackupDriver: TableBackupService, @unchecked Sendable {
    private final class NodePort: TableBackupPort {
        private let groups: GroupRouter
        private let loop: JobLoop
        /// The event loop over which the tables answer.
        private let eventLoop: any EventLoop

        init(to groups: GroupRouter, on loop: JobLoop, over eventLoop: any EventLoop) {
            self.groups = groups
            self.loop = loop
            self.eventLoop = eventLoop
        }

        func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void) {
            _ = groups.perform(request, on: group, completion: loop.callback(next))
        }

        func perform(_ request: TableRequest, then next: @escaping (TableOutcome) -> Void) {
            groups.tables.perform(request, on: eventLoop, completion: loop.callback(next))
        }
    }

    private static let stopped: DynamoReply = DynamoReply(
        error: "InternalServerError", "The request may have been applied: this node is stopping", status: 500)

    private let control: ControlRunner
    private let loop: JobLoop
    private let scratch: ScratchFolder
    private let desk: TableBackupDesk

    init(
        _ settings: ArchiverSettings, bucket: PlaceBucket, groups: GroupRouter, control: ControlRunner, on loop: JobLoop
    ) {
        self.control = control
        self.loop = loop
        scratch = ScratchFolder(environment: ProcessInfo.processInfo.environment)
        desk = TableBackupDesk(
            settings, node: NodePort(to: groups, on: loop, over: control.eventLoop), bucket: bucket,
            scratch: scratch.bucket(on: loop), scheduler: loop)
    }

    var refusal: String? {
        control.publishedView.withLock { $0.ring.role } == .standby ? GateRefusal.standbyReason : nil
    }

    func perform(
        _ request: TableBackupRequest, on eventLoop: any EventLoop,
        completion: @escaping @Sendable (TableBackupOutcome) -> Void
    ) {
        let answer = eventLoop.makeFutureWithTask { () async throws -> TableBackupAnswer in
            try await self.loop.run { (next: @escaping (TableBackupOutcome) -> Void) in
                self.desk.serve(request, then: next)
            }
        }
        answer.whenComplete { result in completion(result.mapError { $0 as? DynamoReply ?? Self.stopped }) }
    }

    func note(_ role: Archiver.Role) { loop.execute { self.desk.runsRestores = role == .active } }

    /// Removes the files of the restores that the loop's shutdown has abandoned.
    func removeScratch() async { await scratch.remove() }
}

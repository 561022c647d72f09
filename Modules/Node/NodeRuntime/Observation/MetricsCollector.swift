import AccessControl
import ClusterArchive
import ConnectionAdmission
import LoadControl
import NIOCore
import NodeControl
import NodeGate
import NodeMetrics
import NodeSecurity
import Standby
import Storage
import Synchronization
import TableEngine

/// Reads the gauges of a running node, for a scrape or for a backend of swift-metrics. It waits for no other node.
struct MetricsCollector: Sendable {
    /// The time between two updates of the counters and gauges of swift-metrics.
    private static let forwardingInterval = TimeAmount.seconds(5)

    let service: LocalNodeService
    let clients: ConnectionBudget
    let security: NodeGuard?

    private var recorder: MetricsRecorder { service.control.metrics }

    /// Starts the periodic work. It ends with the event loop.
    func start() {
        let eventLoop = service.control.eventLoop
        eventLoop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { _ in recorder.tick() }
        guard recorder.isForwarding else { return }
        eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: Self.forwardingInterval) { _ in
            service.onControlLoop {
                recorder.forward(readings())
            } stopped: { _ in
            }
        }
    }

    /// Returns all metrics. Only the readings of the node are taken on an event loop.
    func snapshot() async -> MetricsSnapshot {
        let node = await withCheckedContinuation { (done: CheckedContinuation<NodeReadings?, Never>) in
            service.onControlLoop {
                done.resume(returning: readings())
            } stopped: { _ in
                done.resume(returning: nil)
            }
        }
        return recorder.snapshot(node: node, process: ProcessReadings())
    }

    /// Reads the node. Call it on the event loop of the control plane.
    private func readings() -> NodeReadings {
        let (control, storage) = (service.control, service.control.storage)
        let failure = storage.writeFailure
        var runtime = NodeReadings.Runtime()
        runtime.cluster = service.clusterName
        if case .ready = control.machine.readiness(acceptsWrites: control.acceptsWrites, failure: failure) {
            runtime.isReady = true
        }
        runtime.requestsInFlight = service.shards.reduce(0) { $0 + $1.workCount.load(ordering: .relaxed) }
        if let traffic = storage.traffic {
            let (waiting, limit): (Int, Int) = traffic.read { ($0.waitingCount, $0.limit) }
            runtime.admission = (waiting, limit, traffic.waitedNanoseconds)
        }
        if storage.reader.hasGroups || !recorder.tables.busiestNames.isEmpty {
            service.sizes.refresh()
            runtime.sizes = service.sizes.current
        }
        runtime.triggers = (control.groups?.upkeep.triggers ?? []).map {
            NodeReadings.Trigger(
                table: $0.table, name: $0.name, isRunning: $0.isRunning, recordsBehind: $0.recordsBehind, lag: $0.lag,
                gaps: $0.gaps)
        }
        runtime.archive = service.archiveWatch.verdict.archive
        runtime.standby = service.archiveWatch.verdict.standby
        runtime.memoryLimit = storage.memoryLimit
        runtime.consumers = control.queries.consumerCount
        runtime.clients = (clients.count, clients.limit)
        runtime.unreadBytes = clients.unreadAnswers.byteCount
        runtime.storage = storage.statistics
        runtime.unprovenReaps = storage.reader.unprovenReaps
        runtime.isWritable = failure == nil
        (runtime.writeQueue, runtime.waitingReads) = storage.backlog
        runtime.security = security.map(\.readings).map {
            NodeReadings.Security(
                servesPlaintext: $0.servesPlaintext, secretCount: $0.own.secrets.count,
                certificateExpiry: $0.own.certificateExpiry, hasUnusableFile: !$0.own.fileProblem.isEmpty,
                refusedLogins: $0.refusedLogins, deniedOperations: $0.deniedOperations)
        }
        return NodeReadings(
            of: control.machine, statistics: control.ownStatistics(for: StatisticsRequest(wantsRepair: true)),
            runtime: runtime, at: Clock.now())
    }
}

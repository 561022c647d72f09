import ClusterArchive
import ClusterMessages
import Logging
import NIOCore
import NodeControl
import NodeRequests
import Ring
import Standby
import StateMachines

/// Gets the writes so far into the archive before a node stops, or logs what that may lack. The node cannot know
/// whether the rest of its cluster stops too.
// Unchecked, because it is only used on the event loop of the control plane.
final class LastPoint: @unchecked Sendable {
    private let node: LocalNodeService
    private var completion: CheckedContinuation<Void, Never>?
    private var wait: PointWait = PointWait()

    private init(at node: LocalNodeService, completion: CheckedContinuation<Void, Never>) {
        self.node = node
        self.completion = completion
    }

    static func make(at node: LocalNodeService, within limit: Duration) async {
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            node.control.eventLoop.execute { LastPoint(at: node, completion: done).begin(within: limit) }
        }
    }

    private var eventLoop: any EventLoop { node.control.eventLoop }

    private func begin(within limit: Duration) {
        guard node.archiveWatch.verdict.archive != nil, node.control.machine.isInRing else {
            completion.take()?.resume()
            return
        }
        // The wait would only shorten the time for the requests in flight.
        guard node.archiveWatch.verdict.standstill == nil else { return end(lacking: "it gets no whole points") }
        eventLoop.scheduleTask(in: TimeAmount(limit)) { self.end(lacking: "no whole point was made in time") }
        ask()
    }

    private func ask() {
        guard completion != nil else { return }
        guard node.control.machine.view.hasQuorum else { return end(lacking: "too many members are down") }
        node.desk(on: eventLoop, pendingMerges: PendingMerges()).serve(.logbook(wait.request)) { [self] answer in
            if case .logbook(let report) = answer, wait.isEnded(by: report) { return end(lacking: nil) }
            if case .logbook(let report) = answer, wait.isAnswered(by: report), let sites = report.status?.lackedSites,
                !sites.isEmpty
            {
                return end(lacking: "its last point lacks \(Wording.sites(sites))")
            }
            if case .failed(let failure) = answer, failure.kind == .refused { return end(lacking: "\(failure)") }
            eventLoop.scheduleTask(in: .milliseconds(100)) { self.ask() }
        }
    }

    private func end(lacking reason: String?) {
        guard let done = completion.take() else { return }
        let logger: Logger? = node.control.observers.log?.logger
        if let reason {
            let writes = node.archiveWatch.verdict.archive?.window.map { "the writes after \($0.to)" } ?? "all writes"
            logger?.warning(
                """
                the archive may lack \(writes), because \(reason). Before you restore it or promote a standby, start \
                the members again, and run toystore wait --archive
                """)
        } else {
            logger?.notice("the archive has all writes that were acknowledged before this stop began")
        }
        done.resume()
    }
}

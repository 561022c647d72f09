import Gossip
import RPC
import StateMachines

/// Asks a node of another cluster, which has probed this address, whether it expects one of its members here.
///
/// The probe itself does not tell: it has no name of a cluster, and removed members are probed too.
struct CallerWatch: Sendable {
    private struct Call: Sendable {
        let caller: Endpoint
        let target: NodeID
    }

    private let tag: ClusterTag
    private let inquiries: InquiryClient
    private let calls: (stream: AsyncStream<Call>, continuation: AsyncStream<Call>.Continuation) =
        AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))

    init(of tag: ClusterTag, by inquiries: InquiryClient) {
        self.tag = tag
        self.inquiries = inquiries
    }

    func note(_ datagram: GossipDatagram, from sender: GossipAddress) {
        guard datagram.cluster != tag, case .ping(_, _, let target, _) = datagram.message else { return }
        calls.continuation.yield(Call(caller: sender.endpoint, target: target))
    }

    /// Returns when the task is cancelled. It asks at most once a second.
    func run(reportingTo control: ControlRunner) async {
        for await call in calls.stream {
            if let exchange = await inquiries.ask([call.caller]).first?.exchange {
                control.noteCall(of: call.target, in: exchange)
            }
            guard (try? await Task.sleep(for: .seconds(1))) != nil else { return }
        }
    }
}

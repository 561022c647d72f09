import NodeControl
import NodeMetrics
import RPC

extension MetricsRecorder {
    /// Counts an observation. This is the subscriber of the metrics.
    func note(_ observation: ServerObservation) {
        switch observation {
        case .request(let request): record(request)
        case .node(let observation): record(observation)
        case .http(let observation): record(observation)
        case .redis(let observation): record(observation)
        case .siblings(.distinct): count(.distinctSiblingsRead)
        case .siblings(.duplicated): count(.duplicatedSiblingsRead)
        case .rpc(.rejected), .rpc(.displaced): count(.rpcConnectionRejected)
        case .rpc(.lost(_, _, _, isNew: true)): count(.peerConnectionLost)
        case .message(.rejected), .message(.datagramIgnored): count(.malformedMessage)
        case .message(.pushPullFailed): count(.gossipExchangeFailed)
        case .rpc, .message, .start: break
        }
    }
}

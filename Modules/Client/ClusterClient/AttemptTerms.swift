import Coordinator
import RPCFraming
import StateMachines

/// What differs between the attempts of one request.
struct AttemptTerms: Sendable {
    /// The time until the deadline.
    let timeLeft: Duration
    /// The features of the attempt's connection. They show the node's local defaults only to a client that
    /// ``ClientConfiguration/overridesLocalDefaults``.
    let features: ProtocolFeatures

    func apply(to options: inout RequestOptions) {
        options.timeout = timeLeft.nanoseconds
        if features.contains(.readsLocally), options.read == nil { options.read = .quorum }
        if features.contains(.writesLocally), options.write == nil { options.write = .quorum }
    }

    func applied(to request: KeyRequest) -> KeyRequest {
        switch request {
        case .get(var get):
            apply(to: &get.options)
            return .get(get)
        case .put(var put):
            apply(to: &put.options)
            return .put(put)
        case .atomic:
            return request.with(timeout: timeLeft.nanoseconds)
        }
    }
}

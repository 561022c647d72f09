import ClusterSecrets
import Coordinator
import CoreMetrics
import RPC
import RPCFraming
import StateMachines

/// The limits, timeouts and retries of a ``ToystoreClient``.
public struct ClientConfiguration: Sendable {
    /// The cluster's name, at most 64 bytes of UTF-8, or empty to accept any cluster. With a name, a node of another
    /// cluster counts as unreachable.
    public var clusterName = ""
    /// The token of this client, as `toystore token create` prints it, for a cluster with a secret. It needs ``tls``.
    public var credential = ByteBuffer()
    /// Whom the client trusts over TLS, or `nil` to connect in plaintext. It needs the package's trait `TLS`.
    public var tls: ClientTLS?
    /// The name for which TLS checks the certificates of the given nodes, if they are addresses of that name.
    var hostName: String?
    /// What finds the addresses of the given names.
    package var lookups: NameLookups = .shared
    /// The time limit of a request that does not set its own, from the call to the response, with all of its attempts.
    public var timeout = RequestOptions.standardTimeout
    /// How long to wait for a response after the deadline: 250 ms. The node's own timeout says more than silence does.
    public var answerGrace: Duration = .milliseconds(250)
    /// The most requests in flight to one node: 1024. Further ones are queued, within their deadlines.
    public var requestLimit = 1024
    /// The most requests that are queued for one node: 65,536. Beyond it a request fails as `busy` at once.
    public var waitingLimit = 65_536
    /// The limits and timeouts of the connections.
    public var connection = RPCConfiguration()

    /// Whether a client that runs connects to the addresses that the members advertise. If not, it only talks to the
    /// nodes that it was given.
    public var routesToOwners = true
    /// The zone of this client, as the nodes' `--zone` names it, or `nil` to treat all members alike. A client that
    /// runs and ``routesToOwners`` sends its requests to the members of this zone while one of them answers.
    public var zone: String?
    /// Whether a request that leaves R or W to a node with `--read local` or `--write local` asks for the usual
    /// majority. It is for tools that need all sites.
    package var overridesLocalDefaults: Bool = false
    /// How often a client that runs asks whether the membership has changed: every second.
    public var refreshInterval: Duration = .seconds(1)
    /// The time after which a node that has requests and answers nothing counts as silent, and is avoided: 100 ms. It
    /// must be at least 4 ms, and should be several times the round trip.
    public var silenceLimit: Duration = .milliseconds(100)

    /// Whether a client that runs sends a read to a second node if it takes longer than 95% of the reads do.
    public var hedgesReads = true
    /// When a write with a context is sent again.
    public var writeRetries = WriteRetries.ifNotApplied
    /// Whether a write without a context first reads the key, and takes the context of that read. Then
    /// ``writeRetries`` applies to it, so it can survive the failure of its node. This costs a read, and concurrent
    /// writes of a key become siblings rather than replace each other.
    public var readsBeforePlainWrites = false
    /// The limit on retries and hedged reads.
    public var retryBudget = RetryBudget()

    /// The backend of swift-metrics that gets the client's metrics, or `nil` for the one that the program has
    /// bootstrapped before it creates the client, if any.
    public var metricsFactory: (any MetricsFactory)?

    /// Creates a configuration with the defaults.
    public init() {}

    /// The features that the client announces.
    var features: ProtocolFeatures {
        let always: ProtocolFeatures = [.extensions, .farewell, .localQuorums, .largeFrames]
        return overridesLocalDefaults ? always.union([.readsLocally, .writesLocally]) : always
    }

    /// Throws `invalid` if a value is out of its range.
    func check() throws(ClientFailure) {
        guard tls != nil || !TokenText.trimmed(credential).readableBytesView.starts(with: TokenText.prefix.utf8) else {
            throw .invalid("a token is never sent in plaintext: set the client's tls too")
        }
        guard requestLimit > 0 else { throw .invalid("the client's request limit must be at least 1") }
        guard (.milliseconds(4)...RequestOptions.timeoutLimit).contains(silenceLimit) else {
            throw .invalid("the client's silence limit must be from 4 ms to a minute")
        }
    }
}

extension MetricCatalogue {
    /// Unlike the counter, it has no series for requests that have never occurred: most never do, and each is long.
    static let requestDuration = Metric(
        name: "toystore_request_duration_seconds", kind: .histogram,
        help: "The time from when the node had a client's request until it had the response.",
        labels: RequestClass.labelNames
    ) { sources in
        zip(RequestClass.all, sources.requests).filter { $1.nanoseconds > 0 }.map {
            Series(labels: $0.labels, value: .distribution($1))
        }
    }

    static let requests: [Metric] = [
        Metric(
            name: "toystore_requests_total", kind: .counter,
            help: "Requests for a key that this node has answered for its own clients.",
            labels: RequestClass.labelNames
        ) { sources in
            zip(RequestClass.all, sources.requests).compactMap { Series($0.labels, $1.count) }
        },
        requestDuration,
        .gauge("toystore_requests_in_flight", "Requests in progress, including those of other nodes.") {
            $0.runtime.requestsInFlight
        },
        .gauge("toystore_requests_waiting", "Requests of clients that wait until the node has room for them.") {
            $0.runtime.admission.waiting
        },
        .counter("toystore_request_wait_seconds_total", "The time that requests have waited for room, together.") {
            Double($0.runtime.admission.waitedNanoseconds) / 1e9
        },
        .gauge("toystore_request_window", "Small requests that may be in service at once. It shrinks under overload.") {
            $0.runtime.admission.limit
        },
        .gauge("toystore_consumers", "Open requests for the changes of a feed, and reads that wait for a key.") {
            $0.runtime.consumers
        },
        .gauge("toystore_memory_limit_bytes", "The lowest limit on the node's memory. Near it, new keys are refused.") {
            $0.runtime.memoryLimit
        },
        .counter("toystore_hedged_reads_total", "Reads that were slow, and asked further replicas.", of: .hedgedRead),
        .counter(
            "toystore_read_repairs_total", "Stale copies that reads have seen, and sent the newer version to.",
            of: .staleCopy),
        .counter(
            "toystore_sibling_reads_total",
            "Reads that have returned several values: distinct ones, or duplicated ones with the same bytes.",
            by: "values", [("distinct", .distinctSiblingsRead), ("duplicated", .duplicatedSiblingsRead)]),
        .counter(
            "toystore_fallback_writes_total", "Copies that were sent to a fallback node in place of an owner.",
            of: .fallbackWrite),
        .counter(
            "toystore_view_disagreements_total",
            "Times that a request was delayed because two nodes had different views of its partition.",
            of: .viewDisagreement),
    ]

    static let atomicOperations: [Metric] = [
        .counter(
            "toystore_atomic_operations_total", "Atomic operations that this node has answered for its own clients.",
            by: "outcome",
            [
                ("done", .atomicDone), ("condition_failed", .atomicConditionFailed), ("not_applied", .atomicNotApplied),
                ("unknown", .atomicUnknown),
            ]),
        .counter(
            "toystore_atomic_attempts_total", "Attempts of this node to get a batch of operations on one key chosen.",
            of: .atomicAttempt),
        .counter(
            "toystore_atomic_conflicts_total",
            "Attempts that follow a failed one: another node wrote the key, or too few replicas voted.",
            of: .atomicConflict),
        .gauge(
            "toystore_catching_up_partitions",
            "Partitions in which this node does not vote until it has merged the copies of the other holders."
        ) { $0.catchingUpPartitions },
    ]

    static let connections: [Metric] = [
        .gauge("toystore_client_connections", "Connected clients, over all interfaces.") { $0.runtime.clients.count },
        .gauge("toystore_client_connections_limit", "The maximum number of connected clients.") {
            $0.runtime.clients.limit
        },
        .gauge("toystore_unread_response_bytes", "Responses that clients have not read yet.") {
            $0.runtime.unreadBytes
        },
        .counter(
            "toystore_rejected_connections_total",
            "Connections that were rejected: there were too many, or an RPC handshake was not accepted.",
            by: "interface",
            [("http", .httpConnectionRejected), ("rpc", .rpcConnectionRejected), ("redis", .redisConnectionRejected)]),
        .counter(
            "toystore_http_responses_total", "HTTP responses on all routes, by class of status: 2xx, 3xx, 4xx or 5xx.",
            by: "class",
            [("2xx", .httpSuccess), ("3xx", .httpRedirection), ("4xx", .httpClientError), ("5xx", .httpServerError)]),
        .counter("toystore_redis_connections_total", "Redis connections that were admitted.", of: .redisConnection),
        .counter(
            "toystore_redis_dropped_connections_total",
            "Redis connections that this node has ended: for malformed input, for lack of memory, or at a timeout.",
            by: "reason", [("malformed", .redisMalformed), ("memory", .redisOutOfMemory), ("timeout", .redisTimeout)]),
        .counter(
            "toystore_redis_errors_total", "Redis commands whose reply was an error, including unknown ones.",
            of: .redisError),
        .counter(
            "toystore_redis_refused_commands_total",
            "Redis commands that are unknown or left out. The log has the first of each kind.", of: .redisRefusal),
        .counter(
            "toystore_group_requests_total",
            "Requests of this node to the groups of databases and tables, including its own upkeep.",
            by: "outcome", [("done", .groupDone), ("not_applied", .groupNotApplied), ("unknown", .groupUnknown)]),
        .counter(
            "toystore_group_batches_total",
            "Batches of such requests that this node has run.",
            of: .groupBatch),
        .counter(
            "toystore_upkeep_failures_total",
            "Rounds of expiry and other upkeep of a database or of the tables that have failed.", of: .failedVisit),
        .counter(
            "toystore_internal_requests_total",
            "Reads and writes of the heads and pages of groups, and reads for the archive.",
            of: .internalRequest),
        .counter(
            "toystore_lost_peer_connections_total",
            "Connections to other nodes that were lost. Each event loop has its own.", of: .peerConnectionLost),
        .counter(
            "toystore_malformed_messages_total", "RPC messages and datagrams that were malformed or not allowed.",
            of: .malformedMessage),
    ]
}

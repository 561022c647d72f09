import Coordinator

/// Why a request failed.
package enum LoadFailureKind: String, CaseIterable, Codable, Sendable {
    /// Too few replicas can be reached.
    case unavailable
    /// The node's own deadline passed.
    case timeout
    /// The node is overloaded.
    case busy
    /// The node's storage failed.
    case storage
    /// The node rejected the request, for example because of its size or its precondition.
    case refused
    /// The connection ended before the response arrived.
    case connectionLost
    /// No response had arrived when the test stopped waiting.
    case unanswered
    /// The response could not be decoded.
    case malformed

    init(_ failure: RequestFailure) {
        self =
            switch failure {
            case .unavailable: .unavailable
            case .timeout: .timeout
            case .busy: .busy
            case .storage, .full: .storage
            case .unattainable, .tooLarge, .tooManySiblings, .preconditionFailed, .invalid, .denied,
                .timeIsDisputed, .valueIsStructured:
                .refused
            }
    }

    /// The index of this kind in a table of counts.
    var index: Int {
        switch self {
        case .unavailable: 0
        case .timeout: 1
        case .busy: 2
        case .storage: 3
        case .refused: 4
        case .connectionLost: 5
        case .unanswered: 6
        case .malformed: 7
        }
    }
}

/// The results of the requests of one kind.
package struct OperationTally: Sendable {
    /// The latencies of the successful requests.
    package var latencies = LatencyHistogram()
    /// The number of successful responses that arrived during the measured time, for the throughput.
    package var answeredInTime = 0
    private var failureCounts = [Int](repeating: 0, count: LoadFailureKind.allCases.count)

    /// Creates an empty tally.
    package init() {}

    mutating func count(_ failure: LoadFailureKind) {
        failureCounts[failure.index] += 1
    }

    /// Returns how many requests failed for this reason.
    package func failures(_ kind: LoadFailureKind) -> Int { failureCounts[kind.index] }

    /// The number of failed requests.
    package var failures: Int { failureCounts.reduce(0, +) }

    mutating func add(_ other: OperationTally) {
        latencies.add(other.latencies)
        answeredInTime += other.answeredInTime
        for kind in failureCounts.indices {
            failureCounts[kind] += other.failureCounts[kind]
        }
    }
}

/// The results of all requests that began, or were due, during the measured time.
package struct LoadTally: Sendable {
    package var puts = OperationTally()
    package var gets = OperationTally()
    private var inserts: OperationTally = OperationTally()
    private var scans: OperationTally = OperationTally()
    private var modifications: OperationTally = OperationTally()
    package var timeline: LoadTimeline = LoadTimeline()
    /// The faults of all reads, also those before the measured time.
    package var faults: ReadFaults = ReadFaults()
    /// The number of successful reads that found no value.
    package var absent = 0
    /// The number of requests of an open loop that were due but could not be sent in time, for lack of room.
    package var unsent = 0
    /// The number of failed writes that may have been applied, and the most of them on one connection.
    package var unknown = 0
    package var mostUnknownOfOneConnection = 0
    /// The longest part of the measured time in which a loop got no successful response, in nanoseconds.
    package var longestGap: Int64 = 0

    /// Creates an empty tally.
    package init() {}

    package subscript(operation: LoadOperation) -> OperationTally {
        switch operation {
        case .put: puts
        case .get: gets
        case .insert: inserts
        case .scan: scans
        case .readModifyWrite: modifications
        }
    }

    /// Changes the results of one kind in place.
    mutating func change(_ operation: LoadOperation, _ body: (inout OperationTally) -> Void) {
        switch operation {
        case .put: body(&puts)
        case .get: body(&gets)
        case .insert: body(&inserts)
        case .scan: body(&scans)
        case .readModifyWrite: body(&modifications)
        }
    }

    /// The number of failed requests.
    package var failures: Int { LoadOperation.allCases.reduce(0) { $0 + self[$1].failures } }
    /// The number of successful responses that arrived during the measured time.
    package var answeredInTime: Int { LoadOperation.allCases.reduce(0) { $0 + self[$1].answeredInTime } }

    mutating func add(_ other: LoadTally) {
        for operation in LoadOperation.allCases { change(operation) { $0.add(other[operation]) } }
        timeline.add(other.timeline)
        faults.add(other.faults)
        absent += other.absent
        unsent += other.unsent
        unknown += other.unknown
        mostUnknownOfOneConnection = max(mostUnknownOfOneConnection, other.mostUnknownOfOneConnection)
        longestGap = max(longestGap, other.longestGap)
    }
}

import NodeGate

/// Steps of a pipeline whose requests pass the gate together.
// Unchecked, because other threads only pass it back to its event loop.
final class StepSeries: @unchecked Sendable {
    let connection: RedisConnection
    let caller: Requester?
    private(set) var requests: RequestSeries
    /// A step is removed with its response, so that a slow request does not keep the replies of the others in memory.
    private var steps: [Pipeline.Step?] = []
    private let limit: Int

    init(of connection: RedisConnection, by caller: Requester?, limit: Int) {
        self.connection = connection
        self.caller = caller
        self.limit = limit
        requests = RequestSeries(capacity: limit)
        steps.reserveCapacity(limit)
    }

    var isFull: Bool { steps.count >= limit }

    /// Adds a step if it is like the others, and returns whether it is.
    func append(_ step: Pipeline.Step) -> Bool {
        guard step.caller === caller, requests.append(step.request) else { return false }
        steps.append(step)
        return true
    }

    func takeStep(at index: Int) -> Pipeline.Step? { steps[index].take() }
}

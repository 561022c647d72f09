import Causality
import Coordinator
import StateMachines

/// A client that sends its requests one after the other.
struct ModelClient: Hashable, Sendable {
    /// A request that a client sends.
    enum Step: Hashable {
        /// Reads at a host.
        case read(at: Int, QuorumSize)
        /// Writes at a host, with the context of the client's last response; with none at first.
        case write(at: Int)
        /// Deletes at a host, likewise.
        case delete(at: Int)

        var host: Int {
            switch self {
            case .read(let host, _), .write(let host), .delete(let host): host
            }
        }
    }

    private let steps: [Step]
    /// The number of its first write in the ``ModelHistory``.
    private let firstNumber: Int
    private var next = 0
    private var context = CausalContext()
    /// The writes that its context covers.
    private var seen: Set<Int> = []
    private(set) var isWaiting = false
    /// If it is reading: the writes that were acknowledged before the read began.
    private var acknowledgedBefore: Set<Int> = []

    init(steps: [Step], firstNumber: Int) {
        self.steps = steps
        self.firstNumber = firstNumber
    }

    /// The host that has its request; `nil` if it waits for none.
    var host: Int? { isWaiting ? steps[next].host : nil }

    /// The host of its next request; `nil` if it waits for a response, or has finished.
    var nextHost: Int? { !isWaiting && next < steps.count ? steps[next].host : nil }

    /// Sends the next request, and returns it.
    mutating func begin(_ history: inout ModelHistory) -> KeyRequest {
        isWaiting = true
        let step = steps[next]
        switch step {
        case .read(_, let quorum):
            acknowledgedBefore = history.acknowledged
            return .get(GetRequest(key: ModelState.key, options: RequestOptions(read: quorum)))
        case .write, .delete:
            let number = firstNumber + next
            let isDelete = step == .delete(at: step.host)
            history.begin(number, having: seen, isDelete: isDelete)
            let content: Sibling.Content =
                isDelete ? .tombstone : .value(ByteBuffer(string: "\(number)"), contentType: "")
            return .put(PutRequest(key: ModelState.key, content: content, seeing: .seen(context)))
        }
    }

    /// Handles the response to its request.
    mutating func take(_ response: KeyResponse, _ history: inout ModelHistory) {
        guard isWaiting else { return }
        isWaiting = false
        let number = firstNumber + next
        switch response {
        case .found(let object):
            read(object, &history)
        case .absent:
            read(Object(), &history)
        case .written(let dot, _):
            history.acknowledge(number, dot)
            context = WriteContext.seen(context).following(dot)
            seen.insert(number)
        case .returned:
            preconditionFailure("a get or a put has the response of an atomic operation")
        case .failed(let failure):
            if failure.outcome == .notApplied {
                history.markNotApplied(number)
            }
        }
        acknowledgedBefore = []
        next += 1
    }

    private mutating func read(_ object: Object, _ history: inout ModelHistory) {
        history.check(read: object, after: acknowledgedBefore)
        context = object.context
        for sibling in object.siblings {
            if let number = history.number(of: sibling) {
                seen.formUnion(history.past(of: number))
            }
        }
    }

    /// Its request is lost, because the node has stopped: the outcome is unknown.
    mutating func lose(_ history: inout ModelHistory) {
        take(.failed(.timeout(required: 1, available: 0, outcome: .unknown)), &history)
    }
}

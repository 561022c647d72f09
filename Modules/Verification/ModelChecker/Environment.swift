/// Everything in a ``ModelState`` that is neither a host nor the network: the clients, and the history of their
/// requests.
struct Environment: Hashable, Sendable {
    var clients: [ModelClient]
    var history: ModelHistory

    init(steps: [[ModelClient.Step]]) {
        var firstNumber = 0
        clients = []
        for steps in steps {
            clients.append(ModelClient(steps: steps, firstNumber: firstNumber))
            firstNumber += steps.count
        }
        history = ModelHistory(capacity: firstNumber)
    }

    /// A change of the environment.
    enum Event: Hashable, Sendable {
        /// A client sends its next request.
        case begin(Int)
        /// A client gets the response with this index in the ``StateTable``.
        case answered(Int, response: Int)
        /// A client's request is lost, because its node has stopped.
        case lost(Int)
        /// A node has lost objects that it had acknowledged.
        case lostObjects
    }

    /// The result of an event.
    struct Step: Sendable {
        /// The index of the environment after the event.
        let state: Int
        /// For ``Event/begin(_:)``: the index of the request that the client sends.
        var request = 0
    }
}

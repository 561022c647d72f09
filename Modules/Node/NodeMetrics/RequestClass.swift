import NodeControl

/// A combination of the labels of a request. Each has a histogram.
struct RequestClass: Sendable {
    let operation: AnsweredRequest.Operation
    let interface: RequestInterface
    let outcome: AnsweredRequest.Outcome

    /// All combinations, in the order of their indices.
    static let all = AnsweredRequest.Operation.allCases.flatMap { operation in
        RequestInterface.ofClients.flatMap { interface in
            AnsweredRequest.Outcome.allCases.map {
                RequestClass(operation: operation, interface: interface, outcome: $0)
            }
        }
    }

    static let labelNames = ["operation", "interface", "outcome"]
    private static let interfaceCount = RequestInterface.ofClients.count
    private static let outcomeCount = AnsweredRequest.Outcome.allCases.count

    /// The position in ``all``.
    var index: Int {
        (operation.rawValue * Self.interfaceCount + interface.rawValue) * Self.outcomeCount + outcome.rawValue
    }

    /// The values for ``labelNames``.
    var labels: [String] { ["\(operation)", "\(interface)", "\(outcome)"] }
}

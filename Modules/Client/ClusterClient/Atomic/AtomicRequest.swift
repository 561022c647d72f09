import Causality
import Coordinator
import StateMachines

/// An atomic operation on one key, as a ``KeyValueStore`` that wraps another one passes it on.
public struct AtomicRequest: Sendable {
    /// What becomes of the value if the condition holds.
    package enum Change: Equatable, Sendable {
        case put(ByteBuffer, contentType: String, timeToLive: Duration?)
        case set(ByteBuffer, contentType: String, Expiry)
        case delete
        case increment(Int64, timeToLive: Duration?)
    }

    /// The key.
    public var key: ByteBuffer
    /// The time limit; `nil` for the default of the store.
    public var timeout: Duration?
    let change: Change
    private let condition: AtomicCondition

    package init(_ change: Change, of key: ByteBuffer, if condition: AtomicCondition, timeout: Duration? = nil) {
        self.key = key
        self.timeout = timeout
        self.change = change
        self.condition = condition
    }

    /// Returns what a node gets. Throws `invalid` if no node would accept it.
    package func command() throws(ClientFailure) -> AtomicCommand {
        try key.checkAsKey()
        if let token = condition.token, token != ContextToken(token.context, key: key) {
            throw .invalid("the context belongs to another key: read this key, and use its context")
        }
        let operation = AtomicOperation(try checkedChange(), if: condition.test, siblings: .all)
        return AtomicCommand(operation, on: key, timeout: timeout?.nanoseconds)
    }

    private func checkedChange() throws(ClientFailure) -> AtomicOperation.Change {
        switch (change, condition.test) {
        case (.put(let value, let contentType, let timeToLive), _):
            try contentType.checkAsContentType()
            return .set(value, contentType: contentType, try Expiry(timeToLive: timeToLive))
        case (.set(let value, let contentType, let expiry), _):
            try contentType.checkAsContentType()
            return .set(value, contentType: contentType, expiry)
        case (.increment(let amount, let timeToLive), _):
            return .increment(amount, ifNew: try Expiry(timeToLive: timeToLive))
        case (.delete, .present), (.delete, .equals):
            return .delete
        case (.delete, _):
            // These conditions can hold without a value, and a delete then has the response of a failed condition. A
            // value that has expired already is written as a tombstone in any case.
            return .set(ByteBuffer(), contentType: "", .at(milliseconds: 1))
        }
    }
}

/// The result of an ``AtomicRequest``, as a ``KeyValueStore`` that wraps another one returns it.
public struct AtomicResult: Sendable {
    package let written: WriteResult
    /// The sum of an increment, and 0 for other operations.
    package let sum: Int64

    /// Creates the result of a command, or returns `nil` if the response is not one of success.
    package init?(_ response: KeyResponse?, to command: AtomicCommand) {
        guard let dot = response?.dot else { return nil }
        written = WriteResult(dot, of: command.key, seeing: .everythingHere)
        guard case .increment = command.operation.change else {
            sum = 0
            return
        }
        guard let text = response?.returnedBytes, let number = Int64(String(buffer: text)) else { return nil }
        sum = number
    }
}

import Causality
import Coordinator
import StateMachines
import Testing

@Suite struct BusyDeleteTests {
    /// Returns the plain writes of a delete whose key changes before each of them.
    private func attempts(returning returned: AtomicOperation.Returned) -> [PutRequest] {
        let key = ByteBuffer(string: "key")
        var object = Object()
        object.write(
            .value(key, contentType: ""), timestamp: .zero, seeing: .everythingHere, as: ActorID(node: .zero, epoch: 1))
        let operation = AtomicOperation(.delete, returning: returned, givesWay: .withoutVote)
        var delete = AtomicOrPlain(AtomicCommand(operation, on: key))
        return (0..<16).compactMap { _ in
            guard case .send(.put(let put)) = delete.receive(.fellBack(object), now: { 0 }) else { return nil }
            _ = delete.receive(.failed(.preconditionFailed)) { 0 }
            return put
        }
    }

    @Test func `a delete that returns a count may drop its context from the fifth attempt, except in the last`() {
        #expect(attempts(returning: .result).map(\.dropsContextIfHealthy) == (0..<16).map { (4..<15).contains($0) })
    }

    @Test func `a delete that returns the value replaces only what it has read`() {
        #expect(attempts(returning: .oldValue).map(\.dropsContextIfHealthy) == Array(repeating: false, count: 16))
    }
}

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

    @Test func `a delete that returns a count gives up its context, and in the end its condition`() {
        let puts = attempts(returning: .result)
        #expect(puts.map { $0.seeing == .everythingHere } == (0..<16).map { $0 >= 4 })
        #expect(puts.dropFirst(4).map(\.precondition) == Array(repeating: .present, count: 11) + [.none])
    }

    @Test func `a delete that returns the value replaces only what it has read`() {
        #expect(
            attempts(returning: .oldValue).map { $0.seeing == .everythingHere } == Array(repeating: false, count: 16))
    }
}

import StateMachines

// The heads of the records that release 0.1 has written do not have the state of their value.
extension ObjectStore {
    /// Returns the state of a value that a release before 0.2 has stored (``LogEngine/Configuration/earlierState``).
    package static func earlierState(of value: ByteBuffer, in space: Space) -> ValueState {
        var value = value
        guard space == .objects, let record = try? ObjectRecord(decoding: &value) else { return .lasting }
        return record.state
    }
}

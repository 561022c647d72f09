/// A value that operators set for a member, with an epoch of its own: the greater epoch wins, then the greater value.
struct Register<Value: Hashable & Comparable & Sendable>: Hashable, Sendable {
    /// The epoch under which the value was set; 0 if none has been.
    let epoch: UInt32
    let value: Value

    /// Returns the register after the next change, or `nil` if all epochs are used up.
    func successor(_ value: Value) -> Register? {
        epoch < .max ? Register(epoch: epoch + 1, value: value) : nil
    }

    /// Returns a number that grows with the register, and is less than 2^52.
    ///
    /// - Parameter order: The beginning of the value in 20 bits, in the order of the values.
    func measure(_ order: UInt64) -> UInt64 { UInt64(epoch) << 20 | order }
}

extension Register: Comparable {
    static func < (left: Register, right: Register) -> Bool {
        (left.epoch, left.value) < (right.epoch, right.value)
    }
}

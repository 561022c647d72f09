import StateMachines

extension KeyValueStore {
    /// Refuses the operation, because reads and plain writes cannot be made atomic.
    public func perform(_ request: AtomicRequest) async throws(AtomicFailure) -> AtomicResult {
        throw AtomicFailure(
            .invalid("\(Self.self) has no atomic operations: let its perform(_:) pass on an AtomicRequest"))
    }

    /// Writes a value if a condition holds, in one atomic step. The value replaces all siblings.
    ///
    /// - Parameters:
    ///   - value: The bytes.
    ///   - key: The key.
    ///   - condition: What the key must be like. Otherwise the outcome of the failure is `conditionFailed`.
    ///   - contentType: The media type, at most 255 bytes of UTF-8.
    ///   - timeToLive: How long the value exists, at least a millisecond; `nil` for ever.
    ///   - timeout: The time limit; `nil` for the default of the store.
    /// - Throws: A failure whose `outcome` tells whether the write may have taken effect.
    @discardableResult
    public func put(
        _ value: ByteBuffer, for key: ByteBuffer, if condition: AtomicCondition, contentType: String = "",
        timeToLive: Duration? = nil, timeout: Duration? = nil
    ) async throws(AtomicFailure) -> WriteResult {
        let change = AtomicRequest.Change.put(value, contentType: contentType, timeToLive: timeToLive)
        return try await perform(AtomicRequest(change, of: key, if: condition, timeout: timeout)).written
    }

    /// Writes a string in UTF-8 if a condition holds, in one atomic step. Its media type is plain text by default.
    @discardableResult
    public func put(
        _ value: String, for key: String, if condition: AtomicCondition,
        contentType: String = "text/plain; charset=utf-8", timeToLive: Duration? = nil, timeout: Duration? = nil
    ) async throws(AtomicFailure) -> WriteResult {
        try await put(
            ByteBuffer(string: value), for: ByteBuffer(string: key), if: condition, contentType: contentType,
            timeToLive: timeToLive, timeout: timeout)
    }

    /// Deletes a key if a condition holds, in one atomic step. Parameters and failures are those of an atomic put.
    @discardableResult
    public func delete(
        _ key: ByteBuffer, if condition: AtomicCondition, timeout: Duration? = nil
    ) async throws(AtomicFailure) -> WriteResult {
        try await perform(AtomicRequest(.delete, of: key, if: condition, timeout: timeout)).written
    }

    /// Deletes the key whose bytes are `key` in UTF-8 if a condition holds, in one atomic step.
    @discardableResult
    public func delete(
        _ key: String, if condition: AtomicCondition, timeout: Duration? = nil
    ) async throws(AtomicFailure) -> WriteResult {
        try await delete(ByteBuffer(string: key), if: condition, timeout: timeout)
    }

    /// Adds to the decimal integer in a key, in one atomic step, and returns the sum. An absent key counts as 0.
    ///
    /// - Parameters:
    ///   - key: The key.
    ///   - amount: What to add; it may be negative.
    ///   - timeToLive: How long the value exists if the key had none; `nil` for ever. Another value keeps its expiry.
    ///   - timeout: The time limit; `nil` for the default of the store.
    /// - Throws: A failure whose `outcome` tells whether the amount may have been added. It was not if the value is
    ///   not an integer, if the sum would overflow, or if the key has siblings.
    @discardableResult
    public func increment(
        _ key: ByteBuffer, by amount: Int64 = 1, timeToLive: Duration? = nil, timeout: Duration? = nil
    ) async throws(AtomicFailure) -> Int64 {
        let change = AtomicRequest.Change.increment(amount, timeToLive: timeToLive)
        return try await perform(AtomicRequest(change, of: key, if: .always, timeout: timeout)).sum
    }

    /// Adds to the decimal integer in the key whose bytes are `key` in UTF-8, in one atomic step, and returns the sum.
    @discardableResult
    public func increment(
        _ key: String, by amount: Int64 = 1, timeToLive: Duration? = nil, timeout: Duration? = nil
    ) async throws(AtomicFailure) -> Int64 {
        try await increment(ByteBuffer(string: key), by: amount, timeToLive: timeToLive, timeout: timeout)
    }
}

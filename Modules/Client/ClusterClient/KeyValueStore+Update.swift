import Causality
import Coordinator
import StateMachines

extension KeyValueStore {
    /// Reads a key, lets `merge` compute its next value from its siblings, and writes that in their place.
    ///
    /// If another write has come between, the update begins again after a short random pause, until its time is up. So
    /// `merge` may run several times. This is not a transaction: if updates have different coordinators, as during a
    /// failure, their values become siblings. Nothing is lost, and the next update gets them all. If the
    /// values cannot be merged, use ``updateAtomically(_:contentType:timeToLive:timeout:change:)``.
    ///
    /// If the write's outcome is unknown, the update fails. Another `merge` might see its own result, and a second copy
    /// of the value could undo a later delete.
    ///
    /// - Parameters:
    ///   - key: The key.
    ///   - contentType: The media type of the new value.
    ///   - timeToLive: How long the new value exists; `nil` for ever.
    ///   - options: The options of the read and the write. The time limit is for the whole update, and 5 s by default.
    ///   - merge: Gets the different values of the key, the newest first, and returns the new one, or `nil` to delete
    ///     the key.
    /// - Returns: The value that was written.
    /// - Throws: What `merge` throws, or a ``ClientFailure``: `preconditionFailed` if other writes always came between.
    @discardableResult
    public func update(
        _ key: ByteBuffer, contentType: String = "", timeToLive: Duration? = nil,
        options: RequestOptions = RequestOptions(), merge: ([StoredValue]) throws -> ByteBuffer?
    ) async throws -> ByteBuffer? {
        let deadline = Instant.now.advanced(
            byNanoseconds: options.timeout ?? RequestOptions.standardTimeout.nanoseconds)
        func remainingOptions() -> RequestOptions {
            var options = options
            options.timeout = Instant.now.nanoseconds(to: deadline)
            return options
        }
        var pause = UpdatePause()
        while true {
            let read = try await get(key, options: remainingOptions())
            let value = try merge(read.distinctValues)
            var write: PutRequest = PutRequest(
                key: key, content: value.map { .value($0, contentType: contentType) } ?? .tombstone, seeing: read.seen,
                precondition: .unchanged(since: read.context.context),
                expiry: value == nil ? .never : try Expiry(timeToLive: timeToLive), options: remainingOptions())
            // The precondition only spares siblings, so it need not be atomic.
            write.isPlain = true
            do throws(ClientFailure) {
                _ = try await perform(write)
                return value
            } catch {
                let hasTime = Instant.now.duration(to: deadline) > pause.longest * 2
                guard error == .failed(.preconditionFailed), hasTime else { throw error }
                await pause.wait()
            }
        }
    }

    /// Updates a text, as ``update(_:contentType:timeToLive:options:merge:)`` does for bytes.
    @discardableResult
    public func update(
        _ key: String, timeToLive: Duration? = nil, options: RequestOptions = RequestOptions(),
        merge: ([StoredValue]) throws -> String?
    ) async throws -> String? {
        try await update(ByteBuffer(string: key), contentType: MediaType.text, timeToLive: timeToLive, options: options)
        { siblings in
            try merge(siblings).map { ByteBuffer(string: $0) }
        }.map { String(buffer: $0) }
    }

    /// Updates a value that is stored as JSON, as ``update(_:contentType:timeToLive:options:merge:)`` does for bytes.
    /// Throws a `DecodingError` if a sibling is not the JSON of the type.
    @discardableResult
    public func update<Value: Codable>(
        _ key: String, as type: Value.Type, timeToLive: Duration? = nil, options: RequestOptions = RequestOptions(),
        merge: ([Value]) throws -> Value?
    ) async throws -> Value? {
        var value: Value?
        try await update(ByteBuffer(string: key), contentType: MediaType.json, timeToLive: timeToLive, options: options)
        { siblings in
            value = try merge(siblings.map { try $0.decoded(as: type) })
            return try value.map { try ByteBuffer(json: $0) }
        }
        return value
    }
}

/// The random pause before an update begins again.
struct UpdatePause {
    /// The bound of the next pause. It doubles each time, up to 100 ms.
    private(set) var longest: Duration = .milliseconds(2)

    mutating func wait() async {
        // If the task is cancelled, the next request reports that.
        try? await Task.sleep(for: longest * Double.random(in: 0...1))
        longest = min(longest * 2, .milliseconds(100))
    }
}

extension ReadResult {
    /// The values without those that equal a newer one, as the copies of a repeated write do.
    var distinctValues: [StoredValue] {
        var seen: Set<ByteBuffer> = []
        return values.count < 2 ? values : values.filter { seen.insert($0.bytes).inserted }
    }
}

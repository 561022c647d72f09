import Coordinator
import StateMachines

extension KeyValueStore {
    /// Reads a key, lets `change` compute its next value, and writes that if the key is still as it was read. So each
    /// update builds on the one before it, whatever nodes fail.
    ///
    /// If another write has come between, the update begins again after a short random pause. So `change` may run
    /// several times, but at most one of its results is written. After any other failure, it does not run again.
    ///
    /// - Parameters:
    ///   - key: The key. If it has different siblings, the update is not applied.
    ///   - contentType: The media type of the new value.
    ///   - timeToLive: How long the new value exists; `nil` for ever.
    ///   - timeout: The time limit of the whole update; `nil` for 5 s.
    ///   - change: Gets the value, or `nil` if there is none, and returns the new one, or `nil` to delete the key.
    /// - Returns: The value that was written.
    /// - Throws: What `change` throws, or an ``AtomicFailure``: `conditionFailed` if other writes always came between.
    @discardableResult
    public func updateAtomically(
        _ key: ByteBuffer, contentType: String = "", timeToLive: Duration? = nil, timeout: Duration? = nil,
        change: (StoredValue?) throws -> ByteBuffer?
    ) async throws -> ByteBuffer? {
        let timeout = timeout ?? RequestOptions.standardTimeout
        let deadline = Instant.now.advanced(by: timeout)
        var timeLeft: Duration { Instant.now.duration(to: deadline) }
        var pause = UpdatePause()
        while true {
            let (old, condition) = try await readForUpdate(key, timeout: timeLeft)
            let value = try change(old)
            let write: AtomicRequest.Change =
                value.map { .put($0, contentType: contentType, timeToLive: timeToLive) } ?? .delete
            do throws(AtomicFailure) {
                _ = try await perform(AtomicRequest(write, of: key, if: condition, timeout: timeLeft))
                return value
            } catch {
                // A write that begins just before the deadline would end with an unknown outcome.
                guard error.outcome == .conditionFailed, timeLeft - pause.longest > timeout / 4 else { throw error }
                await pause.wait()
            }
        }
    }

    /// Updates a value that is stored as JSON, as ``updateAtomically(_:contentType:timeToLive:timeout:change:)`` does
    /// for bytes. Throws a `DecodingError` if the value is not the JSON of the type.
    @discardableResult
    public func updateAtomically<Value: Codable>(
        _ key: String, as type: Value.Type, timeToLive: Duration? = nil, timeout: Duration? = nil,
        change: (Value?) throws -> Value?
    ) async throws -> Value? {
        var value: Value?
        try await updateAtomically(
            ByteBuffer(string: key), contentType: MediaType.json, timeToLive: timeToLive, timeout: timeout
        ) { old in
            value = try change(old?.decoded(as: type))
            guard let value else { return nil }
            do throws(ClientFailure) {
                return try ByteBuffer(json: value)
            } catch {
                throw AtomicFailure(beforeWrite: error)
            }
        }
        return value
    }

    /// Returns the value of a key, and the condition that it still has it.
    private func readForUpdate(
        _ key: ByteBuffer, timeout: Duration
    ) async throws(AtomicFailure) -> (StoredValue?, AtomicCondition) {
        do throws(ClientFailure) {
            let read = try await get(key, options: RequestOptions(read: .quorum, sloppy: false, timeout: timeout))
            guard read.distinctValues.count <= 1 else {
                throw .invalid("the key has concurrent values: read them, and write one with the context of the read")
            }
            // The context of a deleted key changes when its tombstone is reaped.
            return (read.values.first, read.values.isEmpty ? .absent : .unchanged(since: read.context))
        } catch {
            throw AtomicFailure(beforeWrite: error)
        }
    }
}

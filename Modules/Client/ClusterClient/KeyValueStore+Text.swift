import Causality
import Coordinator
import StateMachines

extension KeyValueStore {
    /// Reads the key whose bytes are `key` in UTF-8.
    @inlinable
    public func get(
        _ key: String, options: RequestOptions = RequestOptions()
    ) async throws(ClientFailure) -> ReadResult {
        try await perform(GetRequest(key: ByteBuffer(string: key), options: options))
    }

    /// Writes a string in UTF-8. Its media type is plain text, unless `contentType` says otherwise.
    @discardableResult
    public func put(
        _ value: String, for key: String, contentType: String = "text/plain; charset=utf-8",
        seeing seen: WriteContext = .everythingHere, precondition: Precondition = .none,
        timeToLive: Duration? = nil, options: RequestOptions = RequestOptions()
    ) async throws(ClientFailure) -> WriteResult {
        try await put(
            ByteBuffer(string: value), for: ByteBuffer(string: key), contentType: contentType, seeing: seen,
            precondition: precondition, timeToLive: timeToLive, options: options)
    }

    /// Writes bytes under the key whose bytes are `key` in UTF-8.
    @discardableResult
    public func put(
        _ value: ByteBuffer, for key: String, contentType: String = "", seeing seen: WriteContext = .everythingHere,
        precondition: Precondition = .none, timeToLive: Duration? = nil, options: RequestOptions = RequestOptions()
    ) async throws(ClientFailure) -> WriteResult {
        try await put(
            value, for: ByteBuffer(string: key), contentType: contentType, seeing: seen, precondition: precondition,
            timeToLive: timeToLive, options: options)
    }

    /// Deletes the key whose bytes are `key` in UTF-8.
    @discardableResult
    public func delete(
        _ key: String, seeing seen: WriteContext = .everythingHere, precondition: Precondition = .none,
        options: RequestOptions = RequestOptions()
    ) async throws(ClientFailure) -> WriteResult {
        try await delete(ByteBuffer(string: key), seeing: seen, precondition: precondition, options: options)
    }
}

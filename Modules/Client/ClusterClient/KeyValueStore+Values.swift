import Causality
import Coordinator
import StateMachines

#if canImport(FoundationEssentials)
import FoundationEssentials
#else
import Foundation
#endif

extension KeyValueStore {
    /// Writes data under the key whose bytes are `key` in UTF-8. ``StoredValue/data`` returns it.
    @discardableResult
    public func put(
        _ value: Data, for key: String, contentType: String = "", seeing seen: WriteContext = .everythingHere,
        precondition: Precondition = .none, timeToLive: Duration? = nil, options: RequestOptions = RequestOptions()
    ) async throws(ClientFailure) -> WriteResult {
        try await put(
            ByteBuffer(bytes: value), for: key, contentType: contentType, seeing: seen, precondition: precondition,
            timeToLive: timeToLive, options: options)
    }

    /// Writes a value as JSON, with the media type `application/json`. Throws `invalid` if it cannot be encoded.
    @discardableResult
    public func put(
        json value: some Encodable, for key: String, seeing seen: WriteContext = .everythingHere,
        precondition: Precondition = .none, timeToLive: Duration? = nil, options: RequestOptions = RequestOptions()
    ) async throws(ClientFailure) -> WriteResult {
        try await put(
            ByteBuffer(json: value), for: key, contentType: MediaType.json, seeing: seen, precondition: precondition,
            timeToLive: timeToLive, options: options)
    }

    /// Reads the value of the last write (``ReadResult/latest``), and decodes its JSON. Returns `nil` if there is none.
    ///
    /// - Throws: A ``ClientFailure``, or a `DecodingError` if the value is not the JSON of the type.
    public func get<Value: Decodable>(
        _ key: String, as type: Value.Type, options: RequestOptions = RequestOptions()
    ) async throws -> Value? {
        try await get(key, options: options).latest?.decoded(as: type)
    }
}

extension StoredValue {
    /// A copy of the value.
    public var data: Data { Data(bytes.readableBytesView) }

    /// Decodes the value as JSON. Throws a `DecodingError` if it is not the JSON of the type.
    public func decoded<Value: Decodable>(as type: Value.Type) throws -> Value {
        try JSONDecoder().decode(type, from: data)
    }
}

/// The media types of the values that the client encodes.
enum MediaType {
    static let json = "application/json"
    static let text = "text/plain; charset=utf-8"
}

extension ByteBuffer {
    /// Creates the JSON of a value. Its keys are sorted, so that equal values have equal bytes.
    init(json value: some Encodable) throws(ClientFailure) {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        do {
            self.init(bytes: try encoder.encode(value))
        } catch {
            throw .invalid("the value cannot be encoded as JSON: \(error)")
        }
    }
}

import Coordinator
import KeyQueries
import RPCFraming
import StateMachines

/// A node's response to a request, unless it is a failure.
struct Answer: Sendable {
    let node: Endpoint
    let payload: ByteBuffer
    /// The decoded payload, if the question was a ``KeyRequest``.
    private(set) var response: KeyResponse?
    /// The decoded payload, if the question was a `KeyQuery`.
    private(set) var queried: QueryAnswer?

    /// Creates the answer to a question of this kind. Throws the node's failure if the frame has one.
    init(_ frame: Frame, to kind: FrameKind, from node: Endpoint) throws(ClientFailure) {
        self.node = node
        payload = frame.payload
        if frame.flags.contains(.failure) {
            throw .failed(
                try decode { (payload: inout ByteBuffer) throws(DecodingFailure) in
                    let failure = try RequestFailure(decoding: &payload)
                    try payload.decodeEnd("failure")
                    return failure
                })
        }
        if kind == .keys {
            queried = try decode(QueryAnswer.init(decoding:))
            if case .failed(let failure) = queried { throw .failed(failure) }
        }
        guard kind == .request else { return }
        response = try decode(KeyResponse.init(decoding:))
        if case .failed(let failure) = response { throw .failed(failure) }
    }

    /// The decoded response to a ``ListRequest``.
    var page: KeyPage {
        get throws(ClientFailure) {
            try decode(ListResponse.init(decoding:)).mapError(ClientFailure.failed).get()
        }
    }

    /// Returns the failure for a response that cannot be decoded or does not fit the request.
    func malformed(_ failure: DecodingFailure) -> ClientFailure {
        .malformedAnswer(from: node, failure)
    }

    /// Decodes the payload.
    func decode<Message>(
        _ body: (inout ByteBuffer) throws(DecodingFailure) -> Message
    ) throws(ClientFailure) -> Message {
        var payload = payload
        do throws(DecodingFailure) {
            return try body(&payload)
        } catch {
            throw malformed(error)
        }
    }
}

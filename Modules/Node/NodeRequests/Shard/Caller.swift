/// The sender of a request, by an ID that the driver chooses. The response carries it back.
package enum Caller: Hashable, Sendable {
    /// A client, at any interface.
    case client(UInt64)
    /// The node at the other end of an RPC connection, with its ID of the request.
    case connection(UInt32, requestID: UInt64)
}

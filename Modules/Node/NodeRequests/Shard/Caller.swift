/// The sender of a request, by an ID that the driver chooses. The response carries it back.
package enum Caller: Hashable, Sendable {
    /// A client that uses this node's HTTP API, or runs in the same process.
    case client(UInt64)
    /// The node or client at the other end of an RPC connection, with its ID of the request.
    case connection(UInt32, requestID: UInt64)
}

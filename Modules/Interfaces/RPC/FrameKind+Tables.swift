package import WireFormat

extension FrameKind {
    /// A call of DynamoDB's interface: the operation after its length, and the JSON. The reply has the status of HTTP
    /// in two bytes, and the JSON.
    package static let table: FrameKind = FrameKind(rawValue: 34)
}

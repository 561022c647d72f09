import RPCFraming

extension FrameKind {
    /// A call of DynamoDB's interface: the operation after its length, and the JSON. The reply has the status of HTTP
    /// in two bytes, and the JSON.
    package static let table: FrameKind = FrameKind(rawValue: 34)
    /// An `ApplyRequest` of a restore or a follower, or its `ApplyAnswer`.
    package static let apply: FrameKind = FrameKind(rawValue: 36)
    /// A `ReaderRequest` of a backup or an export, or its `ReaderAnswer`.
    package static let snapshot: FrameKind = FrameKind(rawValue: 37)

    /// Whether a restore or a follower sends plain keys in requests of this kind.
    package var carriesRestores: Bool { self == .backup || self == .apply }
}

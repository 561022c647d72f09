/// The kinds of messages. A request and its reply have the same kind; the reply has the flag `reply`.
///
/// A reply of any kind that also has the flag `failure` contains a `RequestFailure`. Every message fills its payload:
/// extra bytes are rejected.
extension FrameKind {
    /// A client's `KeyRequest`; answered by a `KeyResponse`.
    @usableFromInline package static let request = FrameKind(rawValue: 16)
    /// A `PeerRequest` between nodes; answered by a `PeerResponse`.
    @usableFromInline package static let replica = FrameKind(rawValue: 17)
    /// A `HandoffRequest` between nodes; answered by a `HandoffResponse`.
    package static let handoff = FrameKind(rawValue: 18)
    /// A `MembershipExchange` between nodes; answered by another.
    package static let exchange = FrameKind(rawValue: 19)
    /// A `GossipState` between nodes; answered by a `PushPullReply`.
    package static let pushPull = FrameKind(rawValue: 20)
    /// A `ClusterRequest`; answered by JSON of at most `ClusterRequest.answerByteLimit` bytes.
    package static let query = FrameKind(rawValue: 21)
    /// An empty message between nodes; answered by `NodeStatistics`.
    package static let statistics = FrameKind(rawValue: 22)
    /// A `FormationNote` between new nodes that have not formed a cluster yet; answered by another.
    package static let formation = FrameKind(rawValue: 23)
    /// An `Exchange` of an atomic operation between nodes; answered by an `ExchangeAnswer`.
    package static let consensus = FrameKind(rawValue: 24)
    /// An administrator's `SecurityCommand`; answered by a `SecurityAnswer`. The module `AccessControl` has both.
    package static let security = FrameKind(rawValue: 25)
    /// An `AccessLedger` between members, only over TLS; answered by a `LedgerReply`.
    package static let ledger = FrameKind(rawValue: 26)
    /// A client's `KeyQuery`; answered by a `QueryAnswer`. The module `KeyQueries` has both.
    package static let keys: FrameKind = FrameKind(rawValue: 27)
    /// A `MemberQuestion` between nodes; answered by a `MemberAnswer`. The module `KeyQueries` has both.
    package static let member: FrameKind = FrameKind(rawValue: 28)
    /// A `ChannelMessage` between nodes; answered by the number of its receivers.
    package static let channel: FrameKind = FrameKind(rawValue: 29)
    /// A `BackupRequest` of the command line; answered by a `BackupResponse`. The module `ClusterBackup` has both.
    package static let backup = FrameKind(rawValue: 30)
    /// A `RedisQuestion` between nodes; answered by a `RedisAnswer`. The module `KeyQueries` has both.
    package static let redis: FrameKind = FrameKind(rawValue: 32)
    /// A `GroupQuestion` between nodes; answered by a `GroupAnswer`. The module `RowGroups` has both.
    package static let group: FrameKind = FrameKind(rawValue: 33)
    /// Several reads by hash between nodes, or their answers (`ReadBundles` in the module `NodeRequests`).
    package static let reads: FrameKind = FrameKind(rawValue: 35)
}

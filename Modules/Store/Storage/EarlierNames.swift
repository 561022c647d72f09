public import Ring
public import StateMachines

/// The earlier name of `ClientWrite`.
@available(*, deprecated, renamed: "ClientWrite")
public typealias CoordinatedWrite = ClientWrite

/// The earlier name of `DirtyPartition`.
@available(*, deprecated, renamed: "DirtyPartition")
public typealias MarkedRange = DirtyPartition

extension Durability {
    /// The earlier name of `sync`.
    @available(*, deprecated, renamed: "sync")
    public static var synced: Self { .sync }

    /// The earlier name of `none`.
    @available(*, deprecated, renamed: "none")
    public static var buffered: Self { .none }
}

extension HintRecord {
    /// The earlier name of `recipient`.
    @available(*, deprecated, renamed: "recipient")
    public var owner: NodeID { recipient }
}

extension NodeIdentity {
    /// The earlier name of `clusterID`.
    @available(*, deprecated, renamed: "clusterID")
    public var birth: UInt64 {
        get { clusterID }
        set { clusterID = newValue }
    }
}

extension ObjectReader {
    /// The earlier name of `hintRecipients()`.
    @available(*, deprecated, renamed: "hintRecipients()")
    public func hintedOwners() throws(StorageFailure) -> [NodeID] { try hintRecipients() }
}

extension ObjectStore {
    /// The earlier name of `dirtyPartitions`.
    @available(*, deprecated, renamed: "dirtyPartitions")
    public var markedRanges: [DirtyPartition] { dirtyPartitions }

    /// The earlier name of `takePartitionsOfLostHints()`.
    @available(*, deprecated, renamed: "takePartitionsOfLostHints()")
    public func takeRangesOfLostHints() -> [DirtyPartition] { takePartitionsOfLostHints() }
}

extension ObjectStore.Configuration {
    /// The earlier name of `rejectsWritesAtStart`.
    @available(*, deprecated, renamed: "rejectsWritesAtStart")
    public var holdsBackWrites: Bool {
        get { rejectsWritesAtStart }
        set { rejectsWritesAtStart = newValue }
    }
}

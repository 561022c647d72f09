public import StateMachines

extension Member {
    /// The earlier name of `bootID`.
    @available(*, deprecated, renamed: "bootID")
    public var run: UInt64 { bootID }

    /// The earlier name of `bootIDs`.
    @available(*, deprecated, renamed: "bootIDs")
    public var runs: [UInt64] { bootIDs }

    /// The earlier name of `bootIDLimit`.
    @available(*, deprecated, renamed: "bootIDLimit")
    public static var runLimit: Int { bootIDLimit }

    /// The earlier name of `hasSameOwnFields(as:)`.
    @available(*, deprecated, renamed: "hasSameOwnFields(as:)")
    public func hasSameWord(as other: Member) -> Bool { hasSameOwnFields(as: other) }
}

extension Membership {
    /// The earlier name of `restart(_:bootID:wasPublished:_:)`.
    @available(*, deprecated, renamed: "restart(_:bootID:wasPublished:_:)")
    @discardableResult
    public mutating func restart(_ id: NodeID, run: UInt64, wasTold: Bool, _ change: (inout Member) -> Void) -> Bool {
        restart(id, bootID: run, wasPublished: wasTold, change)
    }
}

extension DirtyPartition {
    /// The earlier name of `recipient`.
    @available(*, deprecated, renamed: "recipient")
    public var owner: NodeID { recipient }
}

extension RingConfiguration {
    /// The earlier name of `clusterID`.
    @available(*, deprecated, renamed: "clusterID")
    public var birth: UInt64 { clusterID }
}

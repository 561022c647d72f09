public import ReplicaHandoff
public import Ring
public import StateMachines

extension ControlConfiguration {
    /// The earlier name of `inbound`.
    @available(*, deprecated, renamed: "inbound")
    public var acquisition: InboundTransferConfiguration {
        get { inbound }
        set { inbound = newValue }
    }

    /// The earlier name of `outbound`.
    @available(*, deprecated, renamed: "outbound")
    public var homecoming: TransferConfiguration {
        get { outbound }
        set { outbound = newValue }
    }

    /// The earlier name of `peerWaitLimit`.
    @available(*, deprecated, renamed: "peerWaitLimit")
    public var settleTimeout: Duration {
        get { peerWaitLimit }
        set { peerWaitLimit = newValue }
    }

    /// The earlier name of `correctionInterval`.
    @available(*, deprecated, renamed: "correctionInterval")
    public var contradictionInterval: Duration {
        get { correctionInterval }
        set { correctionInterval = newValue }
    }
}

extension ControlPlane {
    /// The earlier name of `inboundProgress`.
    @available(*, deprecated, renamed: "inboundProgress")
    public var acquisitionProgress: InboundTransfer.Progress { inboundProgress }

    /// The earlier name of `outboundPartitions`.
    @available(*, deprecated, renamed: "outboundPartitions")
    public var strayPartitions: PartitionSet { outboundPartitions }

    /// The earlier name of `hintRecipients`.
    @available(*, deprecated, renamed: "hintRecipients")
    public var hintedOwners: [NodeID] { hintRecipients }
}

extension ShardConfiguration {
    /// The earlier name of `fallbackDelay`.
    @available(*, deprecated, renamed: "fallbackDelay")
    public var patience: Int64 {
        get { fallbackDelay }
        set { fallbackDelay = newValue }
    }
}

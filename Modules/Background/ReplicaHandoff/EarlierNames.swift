public import Ring
public import StateMachines

/// The earlier name of `InboundTransfer`.
@available(*, deprecated, renamed: "InboundTransfer")
public typealias Acquisition = InboundTransfer

/// The earlier name of `InboundTransferConfiguration`.
@available(*, deprecated, renamed: "InboundTransferConfiguration")
public typealias AcquisitionConfiguration = InboundTransferConfiguration

/// The earlier name of `OutboundTransfer`.
@available(*, deprecated, renamed: "OutboundTransfer")
public typealias Homecoming = OutboundTransfer

/// The earlier name of `TransferTicket`.
@available(*, deprecated, renamed: "TransferTicket")
public typealias HandoffTicket = TransferTicket

/// The earlier name of `TransferView`.
@available(*, deprecated, renamed: "TransferView")
public typealias HandoffView = TransferView

/// The earlier name of `DirtyPartition`.
@available(*, deprecated, renamed: "DirtyPartition")
public typealias RangeMark = DirtyPartition

extension StoreInventory {
    /// The earlier name of `hintRecipients`.
    @available(*, deprecated, renamed: "hintRecipients")
    public var hintedOwners: [NodeID] {
        get { hintRecipients }
        set { hintRecipients = newValue }
    }

    /// The earlier name of `dirtyPartitions`.
    @available(*, deprecated, renamed: "dirtyPartitions")
    public var marks: [DirtyPartition] {
        get { dirtyPartitions }
        set { dirtyPartitions = newValue }
    }
}

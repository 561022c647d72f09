import TableEngine

/// What a trigger tells its operator.
package enum TriggerEvent: Equatable, Sendable {
    case waiting(holder: String)
    case holding(TriggerPosition)
    /// The records that this copy has delivered since it has the lease, and those of its stream that are left.
    case progressed(delivered: Int, behind: Int, age: Duration)
    case deliveryFailed(first: TriggerPosition, reason: String)
    case clusterFailed(String)
    case streamEnded(UInt64)

    // These are reported before the checkpoint passes what they are about.
    case skipped(TriggerRecord)
    case trimmed(after: TriggerPosition, through: TriggerPosition)
    case streamForgotten(after: TriggerPosition)
    /// Changes between the two streams may be missing.
    case streamChanged(from: UInt64, to: UInt64)
}

/// Why a trigger has ended.
package enum TriggerEnd: Equatable, Sendable {
    case stopped
    /// The name is new, and the table does not have a stream.
    case lacksStream
    case removed
    case unreadableCheckpoint
    case failed(StreamFailure)
}

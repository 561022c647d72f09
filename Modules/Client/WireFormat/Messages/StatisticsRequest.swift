public import StateMachines

/// A request for a node's ``NodeStatistics``. It has only extension fields.
public struct StatisticsRequest: Hashable, Sendable {
    /// Whether the answer should have the size of each partition.
    public var wantsPartitionSizes: Bool
    /// Whether the answer should have the summary of anti-entropy.
    public var wantsRepair: Bool

    /// Creates a request.
    public init(wantsPartitionSizes: Bool = false, wantsRepair: Bool = false) {
        self.wantsRepair = wantsRepair
        self.wantsPartitionSizes = wantsPartitionSizes
    }

    /// Writes the request.
    public func encode(into buffer: inout ByteBuffer) {
        if wantsPartitionSizes {
            buffer.writeExtension(.partitionSizes) { _ in }
        }
        if wantsRepair {
            buffer.writeExtension(.repair) { _ in }
        }
    }

    /// Decodes a request that fills the buffer.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init()
        try buffer.decodeExtensions("a request for statistics") { (tag, _) throws(DecodingFailure) in
            if tag == .partitionSizes { wantsPartitionSizes = true }
            if tag == .repair { wantsRepair = true }
        }
    }
}

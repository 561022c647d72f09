import StateMachines

/// A request for a node's ``NodeStatistics``. It has only extension fields.
package struct StatisticsRequest: Hashable, Sendable {
    /// Whether the answer should have the size of each partition.
    package var wantsPartitionSizes: Bool
    /// Whether the answer should have the summary of anti-entropy.
    package var wantsRepair: Bool

    /// Creates a request.
    package init(wantsPartitionSizes: Bool = false, wantsRepair: Bool = false) {
        self.wantsRepair = wantsRepair
        self.wantsPartitionSizes = wantsPartitionSizes
    }

    /// Writes the request.
    package func encode(into buffer: inout ByteBuffer) {
        if wantsPartitionSizes {
            buffer.writeExtension(.partitionSizes) { _ in }
        }
        if wantsRepair {
            buffer.writeExtension(.repair) { _ in }
        }
    }

    /// Decodes a request that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init()
        try buffer.decodeExtensions("a request for statistics") { (tag, _) throws(DecodingFailure) in
            if tag == .partitionSizes { wantsPartitionSizes = true }
            if tag == .repair { wantsRepair = true }
        }
    }
}

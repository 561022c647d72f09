import Ring
import StateMachines

/// The key of the record that marks a ``DirtyPartition``: the recipient's 16 bytes and the partition's 4.
struct MarkKey: Hashable, Comparable {
    let recipient: NodeID
    let partition: PartitionID

    init(recipient: NodeID, partition: PartitionID) {
        self.recipient = recipient
        self.partition = partition
    }

    /// Reads the key of a record, or returns `nil` if it is not that of a mark.
    init?(engineKey: ByteBuffer) {
        var rest = engineKey
        guard let recipient = try? rest.decodeNodeID("recipient"),
            let partition = try? rest.decodeInteger(as: UInt32.self, "partition"), rest.readableBytes == 0
        else { return nil }
        self.init(recipient: recipient, partition: PartitionID(index: partition))
    }

    var engineKey: ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeNodeID(recipient)
        buffer.writeInteger(partition.index)
        return buffer
    }

    static func < (left: MarkKey, right: MarkKey) -> Bool {
        (left.recipient, left.partition) < (right.recipient, right.partition)
    }
}

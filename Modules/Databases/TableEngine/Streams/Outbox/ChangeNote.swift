import PlantedBugs
import StateMachines
import TableItems

/// One change of an item, as its stream shows it. The items stay packed until a reader decodes them.
package struct ChangeNote: Equatable, Sendable {
    /// The numbers are stored.
    package enum Kind: Int, Sendable, Packable {
        case insert, modify, remove, expire
    }

    package let kind: Kind
    package let key: ByteBuffer
    package let old: ByteBuffer?
    package let new: ByteBuffer?
}

extension ChangeNote {
    /// Returns `nil` if the table has no stream, or the item stays as it is.
    init?(from old: Item?, to new: Item?, isExpiry: Bool = false, in schema: TableSchema) {
        guard let view = schema.enabledStream?.view, let item = new ?? old,
            old != new || PlantedBug.unchangedItemLeavesNote.isPlanted
        else { return nil }
        self.init(
            kind: isExpiry ? .expire : old == nil ? .insert : new == nil ? .remove : .modify,
            key: item.keeping(schema.key.names).packed, old: view.hasOldImage ? old?.packed : nil,
            new: view.hasNewImage ? new?.packed : nil)
    }
}

extension ChangeNote: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(kind: buffer.unpack(), key: buffer.unpack(), old: buffer.unpack(), new: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(kind, key, old, new) }
}

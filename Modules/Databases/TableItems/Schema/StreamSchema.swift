import StateMachines

/// The latest stream of a table. An edit begins a new one by assigning it, and ends it by clearing ``isEnabled``.
package struct StreamSchema: Equatable, Sendable {
    /// The images that a record has. The numbers are stored.
    package enum View: Int, Sendable, Packable, CaseIterable {
        case keysOnly, newImage, oldImage, newAndOldImages

        package var hasOldImage: Bool { self == .oldImage || self == .newAndOldImages }
        package var hasNewImage: Bool { self == .newImage || self == .newAndOldImages }
    }

    package var id: UInt64 = 0
    package let view: View
    /// The time of its creation, in milliseconds since 1970. The catalogue makes it unique for the table's name.
    package var label: UInt64 = 0
    package var isEnabled: Bool = true
}

extension StreamSchema {
    package init(_ view: View) { self.init(view: view) }
}

extension StreamSchema: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(id: buffer.unpack(), view: buffer.unpack(), label: buffer.unpack(), isEnabled: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(id, view, label, isEnabled) }
}

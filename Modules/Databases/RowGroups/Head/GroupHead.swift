import StateMachines

/// The value of a group's register.
struct GroupHead: Equatable, Sendable {
    private enum Format: UInt8 {
        case plain = 1
        /// Only a head with a snapshot pin has it, because release 0.5 cannot read it.
        case withSnapshotPins = 2

        init(of trees: GroupTrees) { self = trees.copies.contains { $0.record != nil } ? .withSnapshotPins : .plain }

        init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
            guard let format = Format(rawValue: try buffer.decodeInteger(as: UInt8.self, "format")) else {
                throw .invalid("format")
            }
            self = format
        }
    }

    /// A random number, which tells this head from those that the group had before it was last empty, or lost
    /// rows.
    var id: UInt64
    /// The number of swaps so far.
    var version: UInt64 = 0
    var trees: GroupTrees = GroupTrees()
    var sessions: Sessions = Sessions()

    /// Whether the register can be deleted.
    var isEmpty: Bool { trees.root.isEmpty && trees.copies.isEmpty && sessions.all.isEmpty }
}

extension GroupHead {
    /// Returns what takes the place of a lost head: a head whose only page is lost.
    static func standIn(id: UInt64) -> GroupHead {
        var child = Subtree(Page())
        child.top = .stored(.lost)
        return GroupHead(id: id, trees: GroupTrees(root: Page(height: 1, children: [child])))
    }

    init(decoding bytes: ByteBuffer) throws(DecodingFailure) {
        var buffer: ByteBuffer = bytes
        func decodeRoot() throws(DecodingFailure) -> Page {
            let root: Page = try Page(decoding: &buffer)
            guard root.children.count <= 1 else { throw .invalid("root") }
            return root
        }
        let format = try Format(decoding: &buffer)
        id = try buffer.decodeInteger(as: UInt64.self, "head")
        version = UInt64(try buffer.decodeCount(limit: 1 << 62, "version"))
        (trees.root, trees.outputs) = try (decodeRoot(), decodeRoot())
        for _ in 0..<(try buffer.decodeCount(limit: GroupLimits.copies + GroupLimits.archivePins, "copies")) {
            let id: UInt64 = try buffer.decodeInteger(as: UInt64.self, "copy")
            let pinned: UInt64 = try buffer.decodeVarint("pin")
            var copy = GroupTrees.Copy(id: id, pinnedVersion: pinned == 0 ? nil : pinned - 1, root: try decodeRoot())
            if format == .withSnapshotPins, pinned > 0, try buffer.decodeFlag("record") {
                copy.record = try PinRecord(decoding: &buffer)
            }
            do { try trees.add(copy) } catch { throw .invalid("copies") }
        }
        guard format == Format(of: trees) else { throw .invalid("format") }
        sessions = try Sessions(decoding: &buffer)
        try buffer.decodeEnd("head")
    }

    /// Returns the root of an encoded head without its rows, in a time that does not depend on them.
    static func outline(of bytes: ByteBuffer) throws(DecodingFailure) -> Page {
        var buffer: ByteBuffer = bytes
        _ = try Format(decoding: &buffer)
        _ = try buffer.decodeInteger(as: UInt64.self, "head")
        _ = try buffer.decodeVarint("version")
        return try Page(decoding: &buffer, skipsRows: true)
    }

    var encoded: ByteBuffer {
        var buffer: ByteBuffer = ByteBuffer(capacity: trees.root.rows.bytes.readableBytes + 512)
        let format = Format(of: trees)
        buffer.writeMultipleIntegers(format.rawValue, id)
        buffer.writeVarint(version)
        trees.root.encode(into: &buffer)
        trees.outputs.encode(into: &buffer)
        buffer.writeVarint(UInt64(trees.copies.count))
        for copy in trees.copies {
            buffer.writeInteger(copy.id)
            buffer.writeVarint(copy.pinnedVersion.map { $0 + 1 } ?? 0)
            copy.root.encode(into: &buffer)
            if format == .withSnapshotPins, copy.pinnedVersion != nil { buffer.writeFlag(copy.record != nil) }
            copy.record?.encode(into: &buffer)
        }
        sessions.encode(into: &buffer)
        return buffer
    }
}

/// What a group's register has had at some time. Both parts are `nil` if it had no value. It is a class,
/// because each batch and proposal has one, and a copy of a head retains many buffers.
final class KnownHead: Sendable {
    static let absent: KnownHead = KnownHead(GroupHead(id: 0))

    let head: GroupHead?
    let bytes: ByteBuffer?

    /// Whether the register's value is lost, and the head is a stand-in that only its runner has.
    var isLost: Bool { bytes == nil && head != nil }
    var archivePins: [GroupTrees.Copy] { head?.trees.copies.filter(\.isArchivePin) ?? [] }

    init(standIn: GroupHead) {
        head = standIn
        bytes = nil
    }

    init(_ head: GroupHead) {
        self.head = head.isEmpty ? nil : head
        bytes = self.head?.encoded
    }

    init(decoding bytes: ByteBuffer?) throws(DecodingFailure) {
        self.bytes = bytes
        head = if let bytes { try GroupHead(decoding: bytes) } else { nil }
    }
}

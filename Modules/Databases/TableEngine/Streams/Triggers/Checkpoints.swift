import RowGroups
import StateMachines
import TableItems

/// What a reader of a table's streams has stored under a name. It outlasts them.
package struct StreamCheckpoint: Equatable, Sendable {
    /// The most that a name and its value may have together.
    package static let byteLimit: Int = 1024
    /// The most checkpoints in one group, and of one table, whose readers must not crowd out those of others.
    static let countLimit: Int = 1000
    static let tableLimit: Int = 100

    package let name: String
    package let value: ByteBuffer
    /// Whether it is that of a trigger whose holder has let the lease run out. This is not stored.
    package internal(set) var hasLapsed: Bool = false

    static func group(of table: String) -> TableGroup {
        .home(ofStream: UInt64(RowKeys.hash(of: ByteBuffer(string: table))))
    }

    static func keys(of table: String) -> KeyRange { KeyRange(prefix: key("", of: table)) }

    static func key(_ name: String, of table: String) -> ByteBuffer {
        RowKeys.key(.checkpoint, rest: ByteBuffer(string: "\(table)\0\(name)"))
    }
}

struct ListCheckpoints: Step {
    static let kind: StepKind = .listCheckpoints
    static let isRead: Bool = true

    let table: String

    func run(in context: StepContext) throws(GroupFailure) -> [StreamCheckpoint] {
        try context.values(in: StreamCheckpoint.keys(of: table))
    }
}

/// Replaces a checkpoint unless it has changed, and returns what is stored afterwards.
struct SwapCheckpoint: Step {
    static let kind: StepKind = .swapCheckpoint
    static let isRead: Bool = false

    let table: String
    let name: String
    let old: ByteBuffer?
    let new: ByteBuffer?

    func run(in context: StepContext) throws(GroupFailure) -> ByteBuffer? {
        let key = StreamCheckpoint.key(name, of: table)
        let stored: StreamCheckpoint? = try context.value(for: key)
        guard stored?.value == old else { return stored?.value }
        guard let new else {
            try context.rows.remove(key)
            return nil
        }
        guard name.utf8.count + new.readableBytes <= StreamCheckpoint.byteLimit else {
            throw GroupFailure(.invalid, "the position of a trigger has more than \(StreamCheckpoint.byteLimit) bytes")
        }
        if stored == nil, try context.rows.count(in: StreamCheckpoint.keys(of: table)) >= StreamCheckpoint.tableLimit {
            throw GroupFailure(.invalid, "the table has \(StreamCheckpoint.tableLimit) triggers: remove unused ones")
        }
        if stored == nil, try context.rows.count(in: RowKeys.all(.checkpoint)) >= StreamCheckpoint.countLimit {
            throw GroupFailure(.invalid, "the cluster keeps the positions of too many triggers: remove unused ones")
        }
        try context.rows.set(key, to: StreamCheckpoint(name: name, value: new).packed)
        return new
    }
}

extension StreamCheckpoint: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(name: buffer.unpack(), value: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(name, value) }
}

extension ListCheckpoints {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(table: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(table) }
}

extension SwapCheckpoint {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(table: buffer.unpack(), name: buffer.unpack(), old: buffer.unpack(), new: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(table, name, old, new) }
}

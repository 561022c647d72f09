import PlantedBugs
import StateMachines
import TableItems

/// The identity of a *part*: an ordered map of rows that can be restored by itself.
package enum PartID: Hashable, Comparable, Sendable, Packable {
    case tokens
    case keys
    case database(Int)
    case table(UInt64)

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = .tokens
        case 1: self = .keys
        case 2: self = .database(try buffer.unpack())
        case 3: self = .table(try buffer.unpack())
        default: throw .invalid("kind of a part")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .tokens: buffer.pack(0)
        case .keys: buffer.pack(1)
        case .database(let number): buffer.pack(2, number)
        case .table(let id): buffer.pack(3, id)
        }
    }

    /// Returns the words for the part in a message.
    func title(name: String?) -> String {
        switch self {
        case .tokens: "the tokens"
        case .keys: "the plain keys"
        case .database(let number): "database \(number)"
        case .table: name.map { "the table \($0)" } ?? "the table"
        }
    }
}

/// A copy of a part, whose slices are spread over consecutive points.
package struct PartBase: ArchiveRecord {
    package let firstPoint: Int
    package internal(set) var lastPoint: Int
    package internal(set) var rowCount: Int = 0
    /// The size of its keys and values.
    package internal(set) var rowBytes: Int = 0
    /// The size of its blocks in the bucket.
    package internal(set) var storedBytes: Int = 0
    /// Where the archiver goes on, in its own terms; `nil` at first and at the end.
    package var cursor: ByteBuffer?
    /// The rows and removals that overlay it so far, and their size in the bucket. A key counts with each change.
    package internal(set) var changeCount: Int = 0
    package internal(set) var changeBytes: Int = 0

    init(at point: Int) {
        firstPoint = point
        lastPoint = point
    }

    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        firstPoint = try fields.unpack()
        lastPoint = try fields.unpack()
        rowCount = try fields.unpack()
        rowBytes = try fields.unpack()
        storedBytes = try fields.unpack()
        cursor = try fields.unpack()
        changeCount = try fields.unpack()
        changeBytes = try fields.unpack()
        guard 1 <= firstPoint, firstPoint <= lastPoint else { throw .invalid("range of a base") }
    }

    package func encode(fields: inout ByteBuffer) {
        fields.pack(firstPoint, lastPoint, rowCount, rowBytes, storedBytes, cursor, changeCount, changeBytes)
    }

    var points: ClosedRange<Int> { firstPoint...lastPoint }

    mutating func count(changes block: BlockEntry) {
        changeCount += block.rowCount
        changeBytes += block.storedBytes
    }
}

/// What a manifest says about a part.
package struct ArchivedPart: ArchiveRecord {
    /// Which of the part's changes a point has. A later point has the rest, or the part breaks.
    package enum Coverage: Int, Sendable, Packable {
        case unreadable = 0
        case complete = 1
        /// It has only the first ones, on which later points build.
        case behind = 2
    }

    package let id: PartID
    /// A table's name. It is empty for other parts.
    package internal(set) var name: String = ""
    /// A table's packed entry in the catalogue.
    package internal(set) var definition: ByteBuffer = ByteBuffer()
    /// Whether the table has a stream, which a restore does not bring back. It is stored only if so.
    package internal(set) var hasStream: Bool = false
    /// The point after which no change was missed.
    package internal(set) var unbrokenSince: Int
    package internal(set) var coverage: Coverage = .complete
    /// The last complete base.
    package internal(set) var base: PartBase?
    /// The base in progress.
    package internal(set) var nextBase: PartBase?
    /// The first and the last point so far at which the part was restorable. They save a search of the manifests.
    package internal(set) var firstRestorablePoint: Int?
    package internal(set) var lastRestorablePoint: Int?

    init(_ id: PartID, at point: Int) {
        self.id = id
        unbrokenSince = point
        nextBase = PartBase(at: point)
    }

    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        id = try fields.unpack()
        name = try fields.unpack()
        definition = try fields.unpack()
        unbrokenSince = try fields.unpack()
        coverage = try fields.unpack()
        base = try fields.unpack()
        nextBase = try fields.unpack()
        firstRestorablePoint = try fields.unpack()
        lastRestorablePoint = try fields.unpack()
        if fields.readableBytes > 0 { hasStream = try fields.unpack() }
    }

    package func encode(fields: inout ByteBuffer) {
        fields.pack(id, name, definition, unbrokenSince, coverage, base, nextBase)
        fields.pack(firstRestorablePoint, lastRestorablePoint)
        if hasStream { fields.pack(hasStream) }
    }

    package var isReadable: Bool { coverage != .unreadable }
    package var isRestorable: Bool { coverage == .complete && base != nil }

    /// The words for the part in a message, such as `the table orders`.
    package var title: String { id.title(name: name) }

    package func isUnbroken(after point: Int) -> Bool {
        unbrokenSince <= point || PlantedBug.brokenPartIsFollowed.isPlanted
    }

    func isValid(at point: Int) -> Bool {
        let bases = [base, nextBase].compactMap { $0 }
        return bases.allSatisfy { unbrokenSince <= $0.firstPoint && $0.lastPoint <= point }
            && (bases.count < 2 || bases[0].lastPoint < bases[1].firstPoint)
            && (isRestorable ? lastRestorablePoint == point : lastRestorablePoint ?? 0 < point)
    }
}

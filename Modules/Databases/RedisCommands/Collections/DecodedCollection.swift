import StateMachines

/// A collection in memory, which commands change in place. A change that is refused has no effect.
protocol DecodedCollection: AnyObject {
    init(_ reader: CollectionReader, byteLimit: Int) throws

    var kind: ValueKind { get }
    var isEmpty: Bool { get }
    /// Whether it has been changed since this was last reset.
    var isChanged: Bool { get set }

    /// Returns the stored form.
    func encoded() -> ByteBuffer
}

/// The size that the stored form of a decoded collection would have.
struct StoredSize {
    let kind: ValueKind
    let limit: Int
    /// The bytes of all elements, each with the mark after it; `nil` as long as the collection has not grown.
    private var elementBytes: Int?

    init(of kind: ValueKind, limit: Int) {
        (self.kind, self.limit) = (kind, limit)
    }

    var byteCount: Int? { elementBytes.map { $0 + 1 } }

    /// Adds the bytes of a change, unless it grows beyond the limit. `measure` returns those of all present elements.
    mutating func add(_ difference: Int, to measure: () -> Int) throws(CommandError) {
        guard difference > 0 else { return subtract(-difference) }
        let present = elementBytes ?? measure()
        elementBytes = present
        guard present + difference + 1 <= limit else { throw .tooLarge(kind, limit: limit) }
        elementBytes = present + difference
    }

    mutating func subtract(_ byteCount: @autoclosure () -> Int) {
        elementBytes = elementBytes.map { $0 - byteCount() }
    }
}

extension CommandError {
    static func tooLarge(_ kind: ValueKind, limit: Int, setting: String = "--max-value-size") -> CommandError {
        .refused(
            "\(kind.rawValue) exceeds maximum allowed size (\(limit) bytes, \(setting))"
                + (kind == .string ? "" : ". Collections have any size at the atomic port (--redis-atomic-port)"))
    }
}

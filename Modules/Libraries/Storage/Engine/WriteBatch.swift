import StateMachines

/// Puts and drops that become durable and visible together, or not at all.
public struct WriteBatch: Sendable {
    /// The maximum size of a key, in bytes.
    public static let keyByteLimit = 65_535
    /// The maximum size of a value, in bytes.
    public static let valueByteLimit: Int = ObjectSize.limit
    /// The maximum size of a batch in the log, in bytes.
    public static let byteLimit = 1 << 30
    /// The maximum number of operations in a batch.
    public static let operationLimit = 1 << 20

    /// One operation. A drop has no value.
    struct Operation: Sendable {
        var space: Space
        var token: UInt64
        var key: ByteBuffer
        var value: ByteBuffer?
        var hash: UInt64
        var state = ValueState.lasting
        var replacing: UInt64?
        var mayRepeat: Bool
        /// Whether it stores the head or a page of a group.
        var isClosed: Bool = false
        /// Whether the writer has just found that this object has no record. The engine can then skip a search.
        var isNew = false
        /// Whether clients may see a difference from the record that it replaces.
        var isChange: Bool = true
        /// Where the value is in the shared buffer, until it is attached.
        var place: Range<Int>?

        var isDrop: Bool { if case nil = value { true } else { false } }
        var byteCounts: (key: Int, value: Int) { (key.readableBytes, value?.readableBytes ?? 0) }
    }

    var operations: [Operation] = []
    /// What the bytes are written for; if `nil`, this follows from the operations.
    var use: SpaceUse?

    /// The values that were encoded in place, one after the other.
    private var values = ByteBuffer()
    /// The size up to which ``values`` grows, in bytes.
    private static let valuesByteLimit = 8 << 20

    /// Creates an empty batch.
    public init() {}

    /// The number of operations.
    public var count: Int { operations.count }

    /// Whether the batch has no operations.
    public var isEmpty: Bool { operations.isEmpty }

    /// Adds an operation that stores a value under a key, and replaces the record that is there.
    ///
    /// - Parameters:
    ///   - token: The place of the key in the order of records. It has to be the same for every write of a key.
    ///   - hash: A hash that the index keeps, so that records can be compared without the disk.
    ///   - state: The state that the head and the index keep, so that records can be counted without reading their
    ///     values.
    ///   - replacing: The ``Record/sequence`` that the caller has just found under this key. It saves the engine
    ///     from reading the key of the old record, and changes nothing else.
    ///   - mayRepeat: What to do if the disk fails to read an older record that may have this key: keep it beside the
    ///     new one, or fail the batch.
    public mutating func put(
        _ space: Space, token: UInt64, key: ByteBuffer, value: ByteBuffer, hash: UInt64,
        state: ValueState = .lasting, replacing: UInt64? = nil, mayRepeat: Bool = false
    ) {
        operations.append(
            Operation(
                space: space, token: token, key: key, value: value, hash: hash, state: state, replacing: replacing,
                mayRepeat: mayRepeat, isClosed: space == .objects && ClosedKeys.contains(key)))
    }

    /// Adds an operation that removes a key, and does nothing if the key does not exist.
    public mutating func drop(
        _ space: Space, token: UInt64, key: ByteBuffer, replacing: UInt64? = nil, mayRepeat: Bool = false
    ) {
        operations.append(
            Operation(
                space: space, token: token, key: key, value: nil, hash: 0, replacing: replacing, mayRepeat: mayRepeat))
    }

    /// Adds an operation that removes a record whose key cannot be read. It must be the only record of its token, in
    /// the engine and in this batch: at a start, the drop hides all older ones.
    mutating func drop(unreadable entry: IndexEntry, in space: Space) {
        drop(space, token: entry.token, key: ByteBuffer(), replacing: entry.sequence)
        operations[operations.count - 1].hash = RecordHead.hashOfWholeToken
    }

    /// Removes all operations, and keeps the memory for further ones.
    public mutating func removeAll() {
        operations.removeAll(keepingCapacity: true)
        values.clear()
    }
}

extension WriteBatch {
    /// Encodes the value of the last operation, and returns its size. Small values share one buffer, which saves an
    /// allocation for each. Call ``attachValues()`` before the batch is used.
    mutating func encodeLastValue(byteLimit: Int, _ body: (inout FieldWriter) -> Void) -> Int {
        let offset = values.writerIndex
        guard byteLimit < BatchEncoder.pieceThreshold, offset + byteLimit <= Self.valuesByteLimit else {
            var value = ByteBuffer()
            value.writeFields(byteLimit: byteLimit, body)
            operations[operations.count - 1].value = value
            return value.readableBytes
        }
        values.writeFields(byteLimit: byteLimit, body)
        operations[operations.count - 1].place = offset..<values.writerIndex
        return values.writerIndex - offset
    }

    /// Returns the value of an operation, or `nil` for a drop. Copies it if it is not attached yet.
    func value(ofOperation index: Int) -> ByteBuffer? {
        guard let place = operations[index].place else { return operations[index].value }
        // A slice would make the next value copy the whole buffer.
        return values.viewBytes(at: place.lowerBound, length: place.count).map { ByteBuffer(bytes: $0) }
    }

    /// Gives the operations their slices of the shared buffer. Before this, each further value would copy that buffer.
    mutating func attachValues() {
        for index in operations.indices {
            guard let place = operations[index].place.take() else { continue }
            operations[index].value = values.getSlice(at: place.lowerBound, length: place.count)
        }
    }

    /// Which part of the reserve the batch may use. A batch that only drops frees space, so it may use more.
    var spaceUse: SpaceUse { use ?? (operations.allSatisfy { $0.value == nil } ? .delete : .write) }

    /// Returns the size of the batch in the log. Throws if it exceeds a limit.
    func byteCount() throws(StorageFailure) -> Int {
        guard operations.count <= Self.operationLimit else { throw .tooLarge(limit: Self.operationLimit) }
        var sum = BatchHeader.byteCount
        for index in operations.indices {
            let (keyCount, valueCount) = operations[index].byteCounts
            guard keyCount <= Self.keyByteLimit else { throw .tooLarge(limit: Self.keyByteLimit) }
            guard valueCount <= Self.valueByteLimit else { throw .tooLarge(limit: Self.valueByteLimit) }
            sum += RecordHead.recordByteCount(keyCount: keyCount, valueCount: valueCount)
        }
        guard sum <= Self.byteLimit else { throw .tooLarge(limit: Self.byteLimit) }
        return sum
    }
}

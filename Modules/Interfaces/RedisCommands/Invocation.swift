import Coordinator
import StateMachines

/// What the function of a command works with: its arguments, and the value of its key.
struct Invocation {
    let name: String
    /// The name, the key, and the rest. Their number fits the command's arity.
    let arguments: [ByteBuffer]
    private(set) var state: ProgramState

    init(name: String, arguments: [ByteBuffer], state: ProgramState) {
        self.name = name
        self.arguments = arguments
        self.state = state
    }

    subscript(index: Int) -> ByteBuffer { arguments[index] }

    /// Returns an optional argument.
    func argument(_ index: Int) -> ByteBuffer? { index < arguments.count ? arguments[index] : nil }

    mutating func spend(_ work: Int) { state.work += work }

    // MARK: Any value

    var exists: Bool { state.value != nil }

    var kind: ValueKind? { state.value.map { ValueKind(contentType: $0.contentType) } }

    /// When the value expires, in milliseconds since 1970; 0 if it never does, or if there is none.
    var expiry: UInt64 { state.value?.expiry ?? 0 }

    /// Returns the bytes of the value, if there is one. Throws if it is of another kind.
    func bytes(of expected: ValueKind) throws -> ByteBuffer? {
        guard (kind ?? expected) == expected else { throw CommandError.wrongType }
        return state.value?.bytes
    }

    func meets(_ condition: AtomicOperation.Condition) throws -> Bool {
        switch condition {
        case .always: true
        case .absent: !exists
        case .present: exists
        case .equals(let expected): try string() == expected
        case .expires(let times): exists && times.contains(expiry == 0 ? .max : expiry)
        case .unchanged: preconditionFailure("an option of '\(name)' has become the condition of a WATCH")
        }
    }

    mutating func delete() { state.value = nil }

    /// Changes the expiry of the value. A time that has passed deletes it.
    mutating func expire(at time: UInt64) {
        if time != 0, time <= state.wall { delete() } else { state.value?.expiry = time }
    }

    /// Throws unless a value may have this size.
    func checkSize(_ byteCount: Int, of kind: ValueKind = .string) throws {
        guard byteCount > state.valueByteLimit else { return }
        throw CommandError(
            "\(kind.rawValue) exceeds maximum allowed size (\(state.valueByteLimit) bytes, --max-value-size)")
    }

    /// Replaces the bytes and the media type of the value, and keeps its expiry.
    mutating func store(_ bytes: ByteBuffer, as kind: ValueKind) throws {
        try checkSize(bytes.readableBytes, of: kind)
        spend(bytes.readableBytes / Cost.copiedBytes)
        state.value = ProgramState.Value(bytes, contentType: kind.contentType, expiry: expiry)
    }

    // MARK: Strings

    func string() throws -> ByteBuffer? { try bytes(of: .string) }

    /// Stores a changed string, which keeps its media type too.
    mutating func store(changed bytes: ByteBuffer) throws {
        let contentType = state.value?.contentType ?? ""
        try store(bytes, as: .string)
        state.value?.contentType = contentType
    }

    /// Returns the string with enough zeros at its end that it has at least `length` bytes.
    func string(paddedTo length: Int) throws -> ByteBuffer {
        var bytes = try string() ?? ByteBuffer()
        try checkSize(length)
        bytes.writeRepeatingByte(0, count: max(length - bytes.readableBytes, 0))
        return bytes
    }

    // MARK: Collections. A key without a value is an empty collection, and the reverse.

    mutating func reader(of kind: ValueKind) throws -> CollectionReader {
        let json = try bytes(of: kind)
        spend((json?.readableBytes ?? 0) / Cost.scannedBytes)
        let reader = try CollectionReader(json, of: kind)
        spend(reader.count * Cost.element)
        return reader
    }

    mutating func list() throws -> [ByteBuffer] {
        let reader = try reader(of: .list)
        return try (0..<reader.count).map(reader.string)
    }

    mutating func members(of kind: ValueKind) throws -> Members { try Members(reader(of: kind)) }

    mutating func store(list: some Collection<ByteBuffer>) throws {
        try store(list, as: .list) { $0.write($1) }
    }

    mutating func store(_ members: some Collection<Member>, as kind: ValueKind) throws {
        try store(members, as: kind) { $0.write($1) }
    }

    private mutating func store<Element>(
        _ elements: some Collection<Element>, as kind: ValueKind, write: (inout CollectionWriter, Element) -> Void
    ) throws {
        guard !elements.isEmpty else { return delete() }
        var writer = CollectionWriter(of: kind, capacity: (state.value?.bytes.readableBytes ?? 0) + 64)
        for element in elements { write(&writer, element) }
        let json = writer.finish()
        spend(elements.count * Cost.element + json.readableBytes / Cost.scannedBytes)
        try store(json, as: kind)
    }
}

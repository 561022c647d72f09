import Coordinator
import RDBFormat
import StateMachines

/// The value of a key while commands run on it.
///
/// A collection is decoded by the first command that needs it, and is encoded by ``close(into:)``. So the cost of the
/// commands in between does not depend on its size.
package final class OpenValue: KeyValue {
    /// The cluster's time, in milliseconds since 1970.
    package let wall: UInt64
    /// The maximum size of a value, in bytes.
    package let byteLimit: Int

    /// Its bytes are out of date while the ``collection`` has changes.
    private var value: ProgramState.Value?
    private var collection: (any DecodedCollection)?
    private var isStale = false
    private var isWritten = false
    private var wasScanned = false
    /// The size of the arguments that the ``collection`` may keep in memory, even after it has lost their elements.
    private var argumentBytes = 0

    package init(of state: ProgramState) {
        (value, wall, byteLimit) = (state.value, state.wall, state.valueByteLimit)
    }

    /// Writes the value to a state, if a command has changed it.
    package func close(into state: inout ProgramState) {
        guard isWritten else { return }
        encode()
        state.value = value
    }

    // MARK: Any value

    var kind: ValueKind? { value.map { collection?.kind ?? ValueKind(contentType: $0.contentType) } }

    var exists: Bool { value != nil }

    /// When the value expires, in milliseconds since 1970; 0 if it never does, or if there is none.
    var expiry: UInt64 { value?.expiry ?? 0 }

    /// A command here has only one key.
    func neighbour(named name: ByteBuffer) -> any KeyValue { self }

    func delete() { replace(by: nil) }

    /// Changes the expiry of the value. A time that has passed deletes it.
    func expire(at time: UInt64) {
        guard time == 0 || time > wall else { return delete() }
        value?.expiry = time
        isWritten = true
    }

    func restore(_ kind: ValueKind, expiry: UInt64, from next: () throws -> RDBItem?) throws {
        let bytes: ByteBuffer? = try kind.sharedValue(limit: byteLimit, of: next)
        replace(by: bytes.map { ProgramState.Value($0, contentType: kind.contentType) })
        expire(at: expiry)
    }

    private func replace(by new: ProgramState.Value?) {
        (value, collection, isStale, isWritten) = (new, nil, false, true)
    }

    private func bytes(of expected: ValueKind) throws -> ByteBuffer? {
        guard (kind ?? expected) == expected else { throw CommandError.wrongType }
        return value?.bytes
    }

    // MARK: Strings

    func string() throws -> ByteBuffer? { try bytes(of: .string) }

    /// Replaces a value of any kind by a string, which keeps its expiry.
    func store(_ string: ByteBuffer) throws { try store(string, contentType: "") }

    /// Stores a changed string, which keeps its media type too.
    func store(changed string: ByteBuffer) throws { try store(string, contentType: value?.contentType ?? "") }

    func stringLength() throws -> Int { try string()?.readableBytes ?? 0 }

    func string(in range: Range<Int>) throws -> ByteBuffer { try string()?.part(range) ?? ByteBuffer() }

    func changeString(in range: Range<Int>, _ change: (inout ByteBuffer) -> Bool) throws {
        let isNew = try string() == nil
        guard range.upperBound <= byteLimit else { throw CommandError.tooLarge(.string, limit: byteLimit) }
        var changed = value.take() ?? ProgramState.Value(ByteBuffer())
        if changed.bytes.changePart(range, change) || isNew { isWritten = true }
        value = changed
    }

    private func store(_ string: ByteBuffer, contentType: String) throws {
        guard string.readableBytes <= byteLimit else { throw CommandError.tooLarge(.string, limit: byteLimit) }
        replace(by: ProgramState.Value(string, contentType: contentType, expiry: expiry))
    }

    // MARK: Collections. A key without a value is an empty collection, and the reverse.

    func list() throws -> any ListView { try decoded(.list) as Elements }

    func members(of kind: ValueKind) throws -> any MemberView { try decoded(kind) as Members }

    func stream() throws -> RowStream { throw CommandError.wrongType }

    /// Returns a reader for a command that needs few elements, which is faster than decoding all of them. It does so
    /// only once, and not if the collection has been decoded.
    func scan(_ kind: ValueKind) throws -> CollectionReader? {
        guard collection == nil, !wasScanned else { return nil }
        wasScanned = true
        return try CollectionReader(bytes(of: kind), of: kind)
    }

    /// Notes what a command with these arguments has done to the collection.
    func finishCommand(_ arguments: [ByteBuffer]) {
        guard let collection else { return }
        guard exchange(&collection.isChanged, with: false) else {
            if value == nil { self.collection = nil }
            return
        }
        guard !collection.isEmpty else { return delete() }
        value = ProgramState.Value(ByteBuffer(), contentType: collection.kind.contentType, expiry: expiry)
        (isStale, isWritten) = (true, true)
        argumentBytes += arguments.reduce(0) { $0 + $1.readableBytes + 16 }
        // The next command decodes it again, which frees all that was removed.
        if argumentBytes > 2 * byteLimit + 2 << 20 { encode() }
    }

    private func decoded<Decoded: DecodedCollection>(_ kind: ValueKind) throws -> Decoded {
        let json = try bytes(of: kind)
        if let known = collection as? Decoded { return known }
        let decoded = try Decoded(CollectionReader(json, of: kind), byteLimit: byteLimit)
        (collection, argumentBytes) = (decoded, 0)
        return decoded
    }

    private func encode() {
        if isStale, let collection { value?.bytes = collection.encoded() }
        (collection, isStale) = (nil, false)
    }
}

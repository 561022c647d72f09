import Hashing
import StateMachines
import TableItems

/// The position of a `SELECT`: the key of the last item that it has read, and a hash that ties this to the statement
/// and its table. The hash detects mistakes. It is not a secret, because a token does not grant anything.
struct NextToken: Equatable, Sendable {
    static let mismatch: TableError = .validation(
        "NextToken does not match request: pass it unchanged, with the statement and the parameters that returned it")

    let key: Item
    private let hash: UInt64

    init(after key: Item, of request: StatementRequest, in schema: TableSchema) {
        var content = key.packed
        content.pack(request.digest, schema.indexes.first { $0.name == request.statement.index }?.id ?? schema.id)
        (self.key, hash) = (key, Murmur3.hash128(content).0)
    }

    init(_ given: Parameter) throws(TableError) {
        let text = try given.text(1...32768)
        guard var bytes = Base64.standard.decode(text), let hash = try? UInt64(decoding: &bytes),
            let key = try? Item(packed: bytes)
        else { throw Self.mismatch }
        (self.key, self.hash) = (key, hash)
    }

    var text: String {
        var bytes: ByteBuffer = ByteBuffer()
        bytes.pack(hash, key)
        return Base64.standard.encode(bytes)
    }
}

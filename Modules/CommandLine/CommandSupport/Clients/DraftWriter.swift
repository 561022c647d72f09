import RedisCommands
import StateMachines

/// Packs keys into the numbered requests that fill the draft of an atomic database. Each has a bounded size.
package struct DraftWriter {
    private let send: (CopyRequest) async throws -> Void
    private var request: CopyRequest
    /// The number of items for the next request. A key without any counts as one.
    private var count: Int = 0

    /// `empty` is a `writeKeys` or `mergeKeys` that names the draft.
    package init(_ empty: CopyRequest, send: @escaping (CopyRequest) async throws -> Void) {
        request = empty
        self.send = send
    }

    package var isEmpty: Bool { count == 0 }

    /// Writes a key with the items that `next` returns, in several parts if they are many.
    package mutating func write(_ key: KeyPart, items next: () throws -> [ByteBuffer]?) async throws {
        var part = KeyPart(name: key.name, kind: key.kind, expiry: key.expiry, continues: key.continues)
        var byteCount = 0
        while let item = try next() {
            if isFull(with: byteCount) {
                part.encode(into: &request.bytes)
                try await flush()
                part.items = []
                part.continues = true
                byteCount = 0
            }
            part.items.append(item)
            count += 1
            byteCount += item.encodedByteLimit
        }
        part.encode(into: &request.bytes)
        if part.items.isEmpty { count += 1 }
        if isFull(with: 0) { try await flush() }
    }

    package mutating func flush() async throws {
        request.number += 1
        try await send(request)
        request.bytes = ByteBuffer()
        count = 0
    }

    private func isFull(with byteCount: Int) -> Bool {
        count >= CopyRequest.itemTarget || request.bytes.readableBytes + byteCount >= CopyRequest.byteTarget
    }
}

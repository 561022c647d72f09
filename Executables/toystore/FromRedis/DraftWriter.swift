import Coordinator
import NIOCore
import RDBFormat
import RedisCommands

/// Writes keys of a snapshot into the draft of an atomic database, in requests of a bounded size.
final class DraftWriter {
    private let database: AtomicDatabase
    private let valueBytes: Int
    private let afterRequest: () async throws -> Void
    private var request: CopyRequest
    private var itemCount: Int = 0

    init(to draft: UInt64, of database: AtomicDatabase, afterRequest: @escaping () async throws -> Void) async throws {
        let first: CopyRequest = CopyRequest(.mergeKeys, in: database.number, copy: draft)
        do {
            var answer: CopyAnswer = try await database.send(first)
            valueBytes = answer.bytes.readInteger() ?? 0
        } catch let failure as CommandFailure where failure.status == .usage {
            throw failure.adding("An import from Redis needs members of the same release as toystore.")
        }
        (self.database, self.afterRequest, request) = (database, afterRequest, first)
        request.number = 1
    }

    /// Adds a key, or returns why the port cannot store it.
    func add(_ key: RDBKey) async throws -> String? {
        guard key.name.readableBytes <= RequestLimits.keyBytes else {
            return "a key has at most \(RequestLimits.keyBytes) bytes"
        }
        let removal: KeyPart = KeyPart(
            name: key.name, kind: ValueKind(key.value.kind), expiry: key.expiry, continues: false)
        var (part, byteCount, flaw): (KeyPart, Int, String?) = (removal, 0, nil)
        while let item = try key.value.next() {
            flaw = key.value.flaw ?? item.flaw(valueBytes: valueBytes)
            guard flaw == nil else { break }
            let strings: [ByteBuffer] = item.strings
            part.items.append(strings)
            (itemCount, byteCount) = (itemCount + 1, byteCount + strings.encodedByteLimit)
            guard isFull(with: byteCount) else { continue }
            part.encode(into: &request.bytes)
            (part.items, part.continues, byteCount) = ([], true, 0)
            try await send()
        }
        flaw = flaw ?? key.value.flaw
        (flaw == nil ? part : removal).encode(into: &request.bytes)
        if part.items.isEmpty { itemCount += 1 }
        if isFull(with: 0) { try await send() }
        return flaw
    }

    func send() async throws {
        try await database.sendPatiently(request)
        (request.number, request.bytes, itemCount) = (request.number + 1, ByteBuffer(), 0)
        try await afterRequest()
    }

    private func isFull(with byteCount: Int) -> Bool {
        itemCount >= CopyRequest.itemTarget || request.bytes.readableBytes + byteCount >= CopyRequest.byteTarget
    }
}

extension AtomicDatabase {
    /// Repeats a request for half a minute, so that a long import outlasts the restart of a node.
    @discardableResult
    func sendPatiently(_ request: CopyRequest) async throws -> CopyAnswer {
        let end: ContinuousClock.Instant = .now + .seconds(30)
        while true {
            do {
                return try await send(request)
            } catch let failure as CommandFailure where failure.status == .cannotServe && .now < end {
                try await Task.sleep(for: .milliseconds(500))
            }
        }
    }
}

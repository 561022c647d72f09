import FoundationEssentials
import NIOHTTP1
import RedisCommands
import StateMachines

/// Reads one page of a key of the atomic port, with commands whose cost does not grow with the collection.
struct AtomicValueRead {
    private typealias Command = AtomicDatabaseReader.Command

    /// The body of `/v1/databases/value`.
    struct Page: Encodable {
        var type: String = "none"
        var size: Int?
        var secondsLeft: Int?
        /// The index of the first row in a list or a sorted set.
        var index: Int?
        var rows: [[Data]] = []
        var next: String?
    }

    /// The size that a page of large elements aims at.
    private static let byteTarget: Int = 1 << 20

    private let request: DatabaseRequest
    private let reader: AtomicDatabaseReader
    private let key: ByteBuffer
    private let kind: ValueKind

    static func page(for request: DatabaseRequest, from reader: AtomicDatabaseReader) async throws -> Page {
        let key: ByteBuffer = request[.key] ?? ByteBuffer()
        guard let kind = try await reader.run([Command("type", key)])[0].checked().namedKind else { return Page() }
        return try await AtomicValueRead(request: request, reader: reader, key: key, kind: kind).page()
    }

    private func page() async throws -> Page {
        if request[.member] != nil, ![.hash, .set, .sortedSet].contains(kind) {
            throw Problem.invalid("member", "the key is a \(kind.rawValue), which has no members")
        }
        if request.isReversed, ![.list, .sortedSet, .stream].contains(kind) {
            throw Problem.invalid("reverse", "the key is a \(kind.rawValue), which has no order")
        }
        switch kind {
        case .string, .unknown:
            guard request.cursor == nil else { throw Problem.invalid("cursor", "a string has only one page") }
            return try await read(Command("get", key)) { $0.rows = Self.rows($1.strings, width: 1) }
        case .hash, .set:
            guard let member = request[.member] else { return try await scan() }
            return try await read(Command(kind == .hash ? "hget" : "sismember", key, member)) { page, reply in
                if reply != .null, reply != .integer(0) { page.rows = [Self.row([member] + reply.strings)] }
            }
        case .list, .sortedSet:
            var start: Int?
            if let member = request[.member] {
                let page: Page = try await read(Command("zrank", key, member)) { $0.index = $1.wholeNumber }
                guard let rank = page.index else { return page }
                start = rank
            } else if let cursor = request.cursor {
                guard let index = Int(cursor), (0..<1 << 53).contains(index) else {
                    throw Problem.invalid("cursor", "must be an index from 0 on, not \(cursor)")
                }
                start = index
            }
            return try await fitting { try await ranks(from: start, count: $0) }
        case .stream:
            return try await fitting(entries)
        }
    }

    /// Reads as many rows as the size of the first one suggests, and fewer if they turn out to be too large.
    private func fitting(_ read: (_ count: Int) async throws -> Page) async throws -> Page {
        let first: Page = try await read(1)
        var count: Int = min(request.limit, Self.byteTarget / first.rows.joined().reduce(1) { $0 + $1.count })
        while count > 1, first.next != nil {
            do {
                return try await read(count)
            } catch let problem as Problem where problem.status == .payloadTooLarge {
                count /= 8
            }
        }
        return first
    }

    /// Runs a command, and reads the key's type, size and expiry in the same step.
    private func read(_ command: Command, fill: (inout Page, RedisReply) -> Void) async throws -> Page {
        let replies: [RedisReply] = try await reader.run([
            Command("type", key), Command(sizeOf: key, kind), Command("pttl", key), command,
        ])
        guard replies[0].namedKind != nil else { return Page() }
        var page: Page = Page(type: kind.rawValue, size: replies[1].wholeNumber, secondsLeft: replies[2].secondsLeft)
        fill(&page, try replies[3].checked())
        return page
    }

    private func scan() async throws -> Page {
        guard let cursor = UInt32(request.cursor ?? "0") else { throw Problem.foreignDatabaseCursor }
        let options: [String] = ["\(cursor)", "count", "\(request.limit)"]
        return try await read(Command(kind == .hash ? "hscan" : "sscan", key, options: options)) { page, reply in
            let strings: [ByteBuffer] = reply.strings
            page.rows = Self.rows(Array(strings.dropFirst()), width: kind == .hash ? 2 : 1)
            page.next = strings.first.map { String(buffer: $0) }.flatMap { $0 == "0" ? nil : $0 }
        }
    }

    private func ranks(from start: Int?, count: Int) async throws -> Page {
        let bounds: [Int] =
            request.isReversed
            ? start.map { [max($0 - count + 1, 0), $0] } ?? [-count, -1] : [start ?? 0, (start ?? 0) + count - 1]
        let options: [String] = bounds.map(\.description) + (kind == .list ? [] : ["withscores"])
        return try await read(Command(kind == .list ? "lrange" : "zrange", key, options: options)) { page, reply in
            let size: Int = page.size ?? 0
            let index: Int = request.isReversed ? min(start ?? .max, size - 1) : start ?? 0
            page.rows = Self.rows(reply.strings, width: kind == .list ? 1 : 2)
            if request.isReversed { page.rows.reverse() }
            let next: Int = request.isReversed ? index - page.rows.count : index + page.rows.count
            (page.index, page.next) = (index, next >= 0 && next < size ? "\(next)" : nil)
        }
    }

    private func entries(count: Int) async throws -> Page {
        let (name, first, last): (String, String, String) =
            request.isReversed ? ("xrevrange", "+", "-") : ("xrange", "-", "+")
        // One more entry has the ID at which the next page begins.
        let options: [String] = [request.cursor ?? first, last, "count", "\(count + 1)"]
        return try await read(Command(name, key, options: options)) { page, reply in
            page.rows = reply.parts.prefix(count).map { Self.row($0.strings) }
            page.next = reply.parts.dropFirst(count).first?.strings.first.map { String(buffer: $0) }
        }
    }

    private static func row(_ strings: some Sequence<ByteBuffer>) -> [Data] {
        strings.map { $0.withUnsafeReadableBytes { Data($0) } }
    }

    private static func rows(_ strings: [ByteBuffer], width: Int) -> [[Data]] {
        stride(from: 0, to: strings.count, by: width).map { row(strings[$0...].prefix(width)) }
    }
}

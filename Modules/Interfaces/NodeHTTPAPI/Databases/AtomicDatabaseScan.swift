import RedisCommands
import StateMachines

/// Lists a page of a database of the atomic port. Its keys lie in the order of their hashes, so a page has those of
/// one stretch of the database, and a folder can be on several pages.
struct AtomicDatabaseScan {
    private typealias Command = AtomicDatabaseReader.Command

    /// The keys that one step looks at, during which the database's clients wait.
    private static let stepLength: Int = 500
    private static let stepLimit: Int = 10
    /// A string is read to measure it. So few are measured in a step, and none after this many bytes.
    private static let measured: (keys: Int, bytes: Int) = (16, 16 << 20)
    /// The part of the prefix that fits into a pattern.
    private static let patternBytes: Int = 256

    private static let queueKinds: [ValueKind] = [.list, .sortedSet, .stream]

    let request: DatabaseRequest
    let reader: AtomicDatabaseReader

    func listing() async throws -> DatabaseListing {
        guard var cursor = UInt32(request.cursor ?? "0") else { throw Problem.foreignDatabaseCursor }
        let pattern: ByteBuffer = ByteBuffer(
            bytes: request.prefix.readableBytesView.prefix(Self.patternBytes).flatMap { [UInt8(ascii: "\\"), $0] }
                + [UInt8(ascii: "*")])
        var (names, folders): ([ByteBuffer], Set<ByteBuffer>) = ([], [])
        let isForQueues = request.flags.contains(.queues)
        let types: [[String]] = isForQueues ? Self.queueKinds.map { ["type", $0.rawValue] } : [[]]
        for _ in 0..<Self.stepLimit * types.count {
            let scans: [Command] = types.map { type in
                Command(
                    "scan", ByteBuffer(string: "\(cursor)"), ByteBuffer(string: "match"), pattern,
                    options: ["count", "\(Self.stepLength / types.count)"] + type)
            }
            let found: [[ByteBuffer]] = try await reader.run(scans).map { try $0.checked().strings }
            for name in found.flatMap({ $0.dropFirst() }) where name.begins(with: request.prefix) {
                if let folder = request.folder(of: name) { folders.insert(folder) } else { names.append(name) }
            }
            cursor = found[0].first.flatMap { UInt32(String(buffer: $0)) } ?? 0
            if cursor == 0 || names.count + folders.count >= request.limit { break }
        }
        var page: DatabaseListing = DatabaseListing()
        page.keys = folders.sorted { $0.precedes($1) }.map(DatabaseListing.Entry.init(folder:))
        page.keys += try await entries(for: names.sorted { $0.precedes($1) })
        if isForQueues { await addWaiters(to: &page.keys) }
        if cursor != 0 { (page.next, page.searched) = ("\(cursor)", Double(cursor) / Double(UInt32.max)) }
        return page
    }

    /// Counts the commands that wait for each queue. The first page also gets the other keys that some wait for, which
    /// need not exist.
    private func addWaiters(to entries: inout [DatabaseListing.Entry]) async {
        guard let reply = try? await reader.run(.waiters) else { return }
        let counts = reply.parts.compactMap(\.wholeNumber)
        let others: Int? = counts.count < DatabaseStep.waitersLimit ? 0 : nil
        let waiters = zip(reply.strings, counts).filter { $0.0.begins(with: request.prefix) }
        let awaited = waiters.map(\.0).filter { name in
            request.folder(of: name) == nil && !entries.contains { $0.isNamed(name) }
        }
        if request.cursor == nil, let existing = try? await self.entries(for: awaited) {
            entries += awaited.map { name in
                existing.first { $0.isNamed(name) } ?? DatabaseListing.Entry(name, type: "none")
            }
        }
        for index in entries.indices where entries[index].type != "folder" {
            entries[index].waiting = waiters.first { entries[index].isNamed($0.0) }?.1 ?? others
        }
    }

    /// Describes the keys that still exist.
    private func entries(for names: [ByteBuffer]) async throws -> [DatabaseListing.Entry] {
        let facts: [RedisReply] = try await reader.run(names.flatMap { [Command("type", $0), Command("pttl", $0)] })
        var entries: [DatabaseListing.Entry] = []
        var unmeasured: [(index: Int, name: ByteBuffer, kind: ValueKind)] = []
        for (index, name) in names.enumerated() {
            guard let kind = try facts[2 * index].checked().namedKind else { continue }
            var entry: DatabaseListing.Entry = DatabaseListing.Entry(name, type: kind.rawValue)
            entry.secondsLeft = facts[2 * index + 1].secondsLeft
            unmeasured.append((entries.count, name, kind))
            entries.append(entry)
        }
        var byteCount: Int = 0
        while !unmeasured.isEmpty {
            let sizes: [RedisReply] = try await reader.run(
                unmeasured.prefix(Self.measured.keys).map { Command(sizeOf: $0.name, $0.kind) })
            for (key, size) in zip(unmeasured, sizes) {
                entries[key.index].size = size.wholeNumber
                if key.kind == .string { byteCount += size.wholeNumber ?? 0 }
            }
            unmeasured.removeFirst(sizes.count)
            if byteCount >= Self.measured.bytes { unmeasured.removeAll { $0.kind == .string } }
        }
        return entries
    }
}

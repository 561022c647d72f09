import Causality
import ClusterClient
import CommandSupport
import Coordinator
import NodeControl
import RedisCommands
import ReplicaSync
import StateMachines

/// Writes the values of a backup or an archive again, for the keys with a prefix.
struct Rewrite {
    /// The number of keys in progress at one time.
    private static let concurrency = 32

    let prefix: ByteBuffer
    let client: ToystoreClient
    /// The time by which values have expired, in milliseconds since 1970.
    let time: UInt64
    let console: Console
    /// What takes the place of the prefix in the keys that it writes.
    var newPrefix: ByteBuffer?
    /// Whether it also writes the keys that have a value now.
    var replaces: Bool = false
    /// The way to the owners of a key whose values exceed the limits of writes. Without it, such a key is an error.
    var links: MemberLinks?
    /// The numbers of keys that were written, and that were left alone because they have a value.
    private(set) var written = 0
    private(set) var present = 0

    init(prefix: ByteBuffer, client: ToystoreClient, time: UInt64, console: Console) {
        self.console = console
        self.prefix = prefix
        self.client = client
        self.time = time
    }

    mutating func write(_ entries: [TransferEntry]) async throws {
        var wanted = entries.filter {
            $0.key.readableBytesView.starts(with: prefix.readableBytesView) && !$0.object.isDeleted(at: time)
        }.map { renamed($0) }
        if newPrefix == nil, !replaces, let lost = links.flatMap(LostKeys.init) {
            let missing: [TransferEntry] = wanted.filter { lost.contains($0.key) }
            try await lost.restore(missing)
            wanted.removeAll { lost.contains($0.key) }
            written += missing.count
        }
        let count = try await withThrowingTaskGroup(of: Bool.self) { group in
            var count = 0
            for (index, entry) in wanted.enumerated() {
                if index >= Self.concurrency, try await group.next() == true { count += 1 }
                group.addTask { [client, links, time, console, replaces] in
                    try Task.checkCancellation()
                    // A task that is not cancelled, because the next run would leave a key with its older values alone.
                    let whole: Task<Bool, any Error> = Task {
                        try await Self.write(
                            entry, at: time, replacing: replaces,
                            through: BulkClient(client: client, hasAnswered: true), or: links, on: console)
                    }
                    return try await whole.value
                }
            }
            for try await isWritten in group where isWritten { count += 1 }
            return count
        }
        written += count
        present += wanted.count - count
    }

    private func renamed(_ entry: TransferEntry) -> TransferEntry {
        guard var key = newPrefix else { return entry }
        key.writeBytes(entry.key.readableBytesView.dropFirst(prefix.readableBytes))
        return TransferEntry(key: key, object: entry.object)
    }

    /// Returns `false` if the key has a value that stays.
    private static func write(
        _ entry: TransferEntry, at time: UInt64, replacing: Bool, through bulk: BulkClient, or links: MemberLinks?,
        on console: Console
    ) async throws(CommandFailure) -> Bool {
        var writes = entry.restoringWrites(at: time)
        let malformed: [Int] = writes.indices.filter { writes[$0].flawOfCollection != nil }
        for index in malformed {
            // Release 0.4 has stored such values, and nodes now refuse them.
            if case .value(let bytes, _) = writes[index].content {
                writes[index].content = .value(bytes, contentType: "")
            }
        }
        guard var first = writes.first else { return false }
        let purpose = "write \(Key(bytes: entry.key).quoted)"
        // A fallback knows nothing of the key, which would look like a delete.
        let read = GetRequest(key: entry.key, options: RequestOptions(sloppy: false))
        var (isSent, isOverLimit) = (false, false)
        func send(_ put: PutRequest, to client: ToystoreClient) async throws(ClientFailure) {
            isSent = true
            do throws(ClientFailure) {
                _ = try await client.perform(put)
            } catch {
                guard links != nil, error.isOverLimitOfWrites else { throw error }
                isOverLimit = true
            }
        }
        // If the precondition fails, the coordinator either has a new value, or has missed the delete.
        let isWritten = try await bulk.attempt(to: purpose) { (client) async throws(ClientFailure) in
            let current = try await client.perform(read)
            guard replacing || current.values.isEmpty else { return isSent && current.contents == [first.content] }
            (first.seeing, first.precondition, first.isPlain) = (current.seen, replacing ? .none : .absent, true)
            try await send(first, to: client)
            return true
        }
        guard isWritten else { return false }
        if !malformed.isEmpty {
            console.remark(
                "toystore: \(Key(bytes: entry.key).quoted) is a malformed collection, and is now a string.\n")
        }
        // The values replace the tombstone, and are siblings of each other as they were before.
        for index in writes.indices { writes[index].seeing = first.seeing }
        var storedCount: Int = isOverLimit ? 0 : 1
        do throws(CommandFailure) {
            while !isOverLimit, storedCount < writes.count {
                let put: PutRequest = writes[storedCount]
                isSent = false
                try await bulk.attempt(to: purpose) { (client) async throws(ClientFailure) in
                    // The failed attempt may have been applied, and a second one would duplicate its value.
                    if isSent, try await client.perform(read).contents.contains(put.content) { return }
                    try await send(put, to: client)
                }
                if !isOverLimit { storedCount += 1 }
            }
            if isOverLimit { try await links?.merge(Array(writes[storedCount...]), to: purpose) }
        } catch {
            guard storedCount > 0 else { throw error }
            throw error.adding("The key has only its older values: delete it before you run the command again.")
        }
        return true
    }
}

extension ClientFailure {
    fileprivate var isOverLimitOfWrites: Bool {
        switch self {
        case .tooLarge, .failed(.tooLarge), .failed(.tooManySiblings): true
        default: false
        }
    }
}

extension ReadResult {
    fileprivate var contents: [Sibling.Content] { values.map { .value($0.bytes, contentType: $0.contentType) } }
}

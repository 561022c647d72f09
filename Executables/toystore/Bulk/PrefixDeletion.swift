import ClusterClient
import CommandSupport
import Coordinator
import StateMachines

/// Deletes all keys with a prefix. It lists them twice, to count and to delete them, so that it needs little memory.
struct PrefixDeletion {
    private struct Report: Encodable {
        let deleted: Int
    }

    let prefix: Key
    /// Whether the user has agreed in advance.
    let isConfirmed: Bool
    let options: RequestOptions
    let cluster: ConnectionOptions

    private var request: ListRequest {
        ListRequest(prefix: prefix.bytes, options: RequestOptions(readBefore: options))
    }

    func run(on console: Console) async throws(CommandFailure) {
        // An unset variable in a script must not delete everything.
        guard prefix.bytes.readableBytes > 0 else { throw CommandFailure(.usage, "the prefix must not be empty.") }
        var deleted = 0
        try await cluster.withBulkClient(on: console) { (bulk) async throws(CommandFailure) in
            if !isConfirmed {
                let count = try await count(with: bulk, on: console)
                guard count > 0 else { return }
                try confirm(count, on: console)
            }
            console.ifInterrupted(say: "Some keys may be deleted. Repeat the command for the others.")
            deleted = try await delete(with: bulk, on: console)
        }
        try console.write(
            cluster.json ? Report(deleted: deleted).json : "deleted \(Quantity.keys(deleted))\n",
            effect: " The keys are deleted.")
    }

    private func count(with bulk: BulkClient, on console: Console) async throws(CommandFailure) -> Int {
        var count = 0
        var progress = BulkProgress(on: console)
        defer { progress.clear() }
        try await bulk.forEachPage(from: request, on: console) { (page) async throws(CommandFailure) in
            count += page.keys.count
            progress.show("\(Quantity.keys(count)) found", part: BulkProgress.part(before: page.next))
            if page.next == nil { progress.clear() }
            return true
        }
        return count
    }

    private func confirm(_ count: Int, on console: Console) throws(CommandFailure) {
        let keys = "\(Quantity.keys(count)) with the prefix \(prefix.quoted)"
        guard let readAnswer = console.readAnswer else {
            throw CommandFailure(.no, "this would delete \(keys). Nothing was deleted: confirm with --yes.")
        }
        console.complain("Delete \(keys)? [y/N] ")
        guard let answer = readAnswer(), ["y", "yes"].contains(answer.lowercased()) else {
            throw CommandFailure(.no, "nothing was deleted.")
        }
    }

    private func delete(with bulk: BulkClient, on console: Console) async throws(CommandFailure) -> Int {
        var count = 0
        var progress = BulkProgress(on: console)
        defer { progress.clear() }
        do throws(CommandFailure) {
            try await bulk.forEachKey(from: request, on: console) {
                [options] (key) async throws(CommandFailure) -> ByteBuffer? in
                try await Self.delete(key, options: options, with: bulk) ? key : nil
            } collect: { (_: ByteBuffer) throws(CommandFailure) in
                count += 1
            } finish: { (page) throws(CommandFailure) in
                progress.show("\(Quantity.keys(count)) deleted", part: BulkProgress.part(before: page.next))
                if page.next == nil { progress.clear() }
            }
        } catch {
            throw error.adding("Deleted so far: \(Quantity.keys(count)). Repeat the command for the others.")
        }
        return count
    }

    /// Reads the key first, so that the delete has a context and can be repeated. Returns `false` if the read finds no
    /// value.
    private static func delete(
        _ key: ByteBuffer, options: RequestOptions, with bulk: BulkClient
    ) async throws(CommandFailure) -> Bool {
        try await bulk.attempt(to: "delete \(Key(bytes: key).quoted)") { (client) async throws(ClientFailure) in
            let read = try await client.get(key, options: RequestOptions(readBefore: options))
            guard !read.values.isEmpty else { return false }
            try await client.delete(key, seeing: read.seen, options: options)
            return true
        }
    }
}

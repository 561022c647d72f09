import Causality
import ClusterBackup
import ClusterClient
import CommandSupport
import Coordinator
import ReplicaSync
import StateMachines

/// Finds the keys that are absent after a restore, because a later delete has won over their merged values.
struct DeletedKeys: Sendable {
    /// The number of reads in progress at one time.
    private static let concurrency: Int = 32

    let links: MemberLinks

    /// Reads each key that has a value in a source. Returns the number of absent ones, or `nil` if there are none.
    func count(in source: any RestoreSource) async throws -> Int? {
        var count: Int = 0
        try await source.forEachKeyBatch("checking", at: nil) { batch in
            let absent = try await findAbsent(among: batch.filter { !$0.object.isDeleted(at: links.cluster.time) })
            guard !absent.isEmpty else { return }
            // Some may have expired since the restore began.
            let time: UInt64 = try await links.describe().time
            count += absent.count { !$0.object.isDeleted(at: time) }
        }
        return count > 0 ? count : nil
    }

    private func findAbsent(among entries: [TransferEntry]) async throws -> [TransferEntry] {
        try await withThrowingTaskGroup(of: [TransferEntry].self) { group in
            var absent: [TransferEntry] = []
            for (index, entry) in entries.enumerated() {
                if index >= Self.concurrency { absent += try await group.next() ?? [] }
                group.addTask { try await isAbsent(entry.key) ? [entry] : [] }
            }
            return try await group.reduce(absent, +)
        }
    }

    private func isAbsent(_ key: ByteBuffer) async throws(CommandFailure) -> Bool {
        try await links.bulk.attempt(to: "read \(Key(bytes: key).quoted)", isBrief: true) {
            (client) async throws(ClientFailure) in
            try await client.get(key, options: RequestOptions(sloppy: false)).values.isEmpty
        }
    }
}

import Causality
import Coordinator
import Histories
import KeyQueries
import StateMachines
import VirtualDisk

/// A consumer of a scripted key, whose pauses and whose nodes' fates the script chooses.
final class FeedScript {
    static let history: Duration = .seconds(120)

    private let key: ScriptedKey
    private var consumer: FeedConsumer = FeedConsumer(prefix: ByteBuffer(string: "scripted"))
    private var resyncs: Int = 0

    private var cluster: ScriptedCluster { key.cluster }

    init(key: ScriptedKey) {
        self.key = key
    }

    /// The key is deleted during a pause, rounds of reaping run, and all nodes restart. Before that, one of them was
    /// down when the consumer began.
    func pause(isLong: Bool) throws(Violation) {
        try key.write(ScriptedKey.value)
        cluster.world.end(key.owners[2], by: .kill)
        cluster.run(for: 3000)
        try catchUp(expectingValue: true)
        try cluster.restart(key.owners[2])
        try key.write(.tombstone)
        if isLong { cluster.run(for: 2 * Self.history.nanoseconds / FaultInjector.millisecond) }
        for _ in 0..<2 {
            key.beginRound()
            key.awaitRound()
            for host in key.owners { cluster.world.end(host, by: .powerCut) }
            for host in key.owners { try cluster.restart(host) }
        }
        guard key.isReaped || !isLong else {
            throw Violation(.tombstonesAreReaped, "a feed holds reaping back for ever")
        }
        try catchUp(expectingValue: false)
        if resyncs > 0, !isLong { throw Violation(.feedsResume, "a pause within the history has ended the feed") }
    }

    /// All disks are restored to a time before a write that the consumer has got, and the logs grow past its cursor.
    func restoreAll() throws(Violation) {
        let images: [VirtualFileSystem] = key.owners.map { $0.fileSystem.image() }
        try catchUp(expectingValue: false)
        try key.write(ScriptedKey.value)
        try catchUp(expectingValue: true)
        for host in key.owners { cluster.world.end(host, by: .kill) }
        for (host, image) in zip(key.owners, images) { try cluster.restore(host, from: image) }
        for number in 0..<8 { try ScriptedKey("other-\(number)", in: cluster).write(ScriptedKey.value) }
        try catchUp(expectingValue: false)
    }

    /// The key is written amid more writes than the journals hold, while the consumer waits.
    func overflowJournals() throws(Violation) {
        try catchUp(expectingValue: false)
        let query: Int = cluster.submit(consumer.query(limit: 8, wait: .seconds(20)), to: key.owners[0])
        cluster.run(for: 1000)
        for number in 0..<128 {
            let put: PutRequest = PutRequest(
                key: number == 64 ? key.key : ByteBuffer(string: "other-\(number)"), content: ScriptedKey.value)
            _ = cluster.submit(.put(put), to: key.owners[0].index)
        }
        cluster.run(for: 5000)
        guard case .changes(let page) = cluster.answers[query], !page.changes.isEmpty else {
            throw Violation(.feedsAreComplete, "a consumer that waits is not told of a write")
        }
    }

    /// Atomic operations find the key absent, and then unchanged, while the consumer waits.
    func writeNothing() throws(Violation) {
        for hasValue in [false, true] {
            if hasValue { try key.write(ScriptedKey.value) }
            try catchUp(expectingValue: hasValue)
            let query: Int = cluster.submit(consumer.query(limit: 8, wait: .seconds(3)), to: key.owners[0])
            cluster.run(for: 1000)
            for host in key.owners { key.attempt(hasValue ? .expire(.never) : .delete, at: host) }
            cluster.run(for: 5000)
            guard case .changes(let page) = cluster.answers[query], page.changes.isEmpty else {
                throw Violation(.nothingInvented, "an operation that has written nothing is a change")
            }
        }
    }

    /// Most values of a range have expired. They fill the members' scans, which end at different keys, but no page.
    func listAmongExpired() throws(Violation) {
        var kept: [ScriptedKey] = []
        for number in 0..<48 {
            let row: ScriptedKey = ScriptedKey("scripted-\(number)", in: cluster)
            try row.write(ScriptedKey.value, expiry: number % 3 == 0 ? .never : .after(milliseconds: 50))
            if number % 3 == 0 { kept.append(row) }
        }
        for (limit, isReversed) in [(1, false), (1, true), (2, false), (2, true)] {
            consumer = FeedConsumer(prefix: key.key, isReversed: isReversed)
            for _ in 0..<256 where consumer.listing != nil {
                if let answer = cluster.ask(consumer.query(limit: limit, wait: .zero), of: key.owners[0]) {
                    consumer.receive(answer)
                }
            }
            guard let missing = kept.first(where: { consumer.values(of: $0.key, at: 0).isEmpty }) else { continue }
            throw Violation(.listingsAreComplete, "an ordered listing lacks \(String(buffer: missing.key))")
        }
    }

    private func catchUp(expectingValue: Bool) throws(Violation) {
        for _ in 0..<16 {
            guard let answer = cluster.ask(consumer.query(limit: 8, wait: .zero), of: key.owners[0]) else { break }
            consumer.receive(answer)
            if case .resync = answer { resyncs += 1 }
            guard case .changes(let page) = answer, !page.hasMore else { continue }
            if consumer.values(of: key.key, at: 0).isEmpty != expectingValue { return }
            throw Violation(
                .feedsAreComplete, "a consumer that has caught up \(expectingValue ? "lacks the" : "has a lost") value")
        }
        throw Violation(.goodput, "a consumer of the script does not catch up")
    }
}

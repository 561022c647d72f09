import StateMachines

/// The jobs whose programs wait for rows. It is only in the runner's memory, so waiting writes nothing.
struct WaitingRoom: Sendable {
    struct Waiter: Sendable {
        let job: Job
        let keys: [ByteBuffer]
        let wakesAtRemoval: Bool
        /// The output for the end of its patience.
        let output: ByteBuffer
    }

    /// By serial. Iterated only in their order.
    private var waiters: [UInt64: Waiter] = [:]
    /// For each awaited key, the ranks of its waiters in their order.
    private var lines: [ByteBuffer: [(Instant, serial: UInt64)]] = [:]
    /// The keys that were written since their waiters have run.
    private var signals: [ByteBuffer] = []
    private var signalled: Set<ByteBuffer> = []
    /// The key whose waiters are running, and those that are left, the next one last.
    private var turn: (key: ByteBuffer, serials: [UInt64]) = (ByteBuffer(), [])
    /// No patience ends before this time.
    private(set) var alarm: Instant?

    var isEmpty: Bool { waiters.isEmpty }
    /// In any order.
    var jobs: [Job] { waiters.values.map(\.job) }
    var hasSignals: Bool { !signals.isEmpty || !turn.serials.isEmpty }

    /// The awaited keys with the numbers of their waiters, the most first.
    var counts: [(key: ByteBuffer, count: Int)] {
        lines.map { ($0.key, $0.value.count) }.sorted { $0.1 != $1.1 ? $0.1 > $1.1 : $0.0.precedes($1.0) }
    }

    mutating func add(_ waiter: Waiter) {
        let rank: (Instant, UInt64) = waiter.job.rank
        waiters[waiter.job.serial] = waiter
        alarm = alarm.orEarlier(waiter.job.endOfPatience)
        for key in waiter.keys {
            let index: Int = lines[key]?.lastIndex { $0 < rank }.map { $0 + 1 } ?? 0
            lines[key, default: []].insert(rank, at: index)
        }
    }

    /// Removes some waiters, and returns them in the order of their arrival. O(waiters).
    mutating func remove(where isGone: (Job) -> Bool) -> [Waiter] {
        let gone: [Waiter] = waiters.values.filter { isGone($0.job) }.sorted { $0.job.serial < $1.job.serial }
        for waiter in gone { remove(waiter) }
        alarm = waiters.values.lazy.map(\.job.endOfPatience).min()
        return gone
    }

    /// Notes that some rows were written; with `nil`, that any may have been.
    mutating func signal(_ keys: [ByteBuffer]?) {
        guard !isEmpty else { return }
        for key in keys ?? lines.keys.sorted(by: { $0.precedes($1) })
        where lines[key] != nil && signalled.insert(key).inserted {
            signals.append(key)
        }
    }

    /// Removes the next job that should run again, and returns it with the key that has woken it. Once a row is gone,
    /// those who only wait for its presence are left alone.
    mutating func wakeNext(rowExists: (ByteBuffer) -> Bool) -> (job: Job, key: ByteBuffer)? {
        while hasSignals {
            if let serial = turn.serials.popLast() {
                guard let waiter = waiters[serial] else { continue }
                if waiter.wakesAtRemoval || rowExists(turn.key) {
                    remove(waiter)
                    return (waiter.job, turn.key)
                }
                turn.serials = turn.serials.filter { waiters[$0]?.wakesAtRemoval == true }
            } else {
                let key: ByteBuffer = signals.removeFirst()
                signalled.remove(key)
                turn = (key, lines[key]?.reversed().map(\.serial) ?? [])
            }
        }
        return nil
    }

    private mutating func remove(_ waiter: Waiter) {
        waiters[waiter.job.serial] = nil
        for key in waiter.keys {
            lines[key]?.removeAll { $0.serial == waiter.job.serial }
            if lines[key]?.isEmpty == true { lines[key] = nil }
        }
    }
}

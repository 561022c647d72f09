import StateMachines

/// Decides when the operations of a batch start, and puts their results back in order.
///
/// An operation starts after the previous one on its key has finished. Results that wait for an earlier one take
/// memory, so above a limit only the earliest unfinished operation may start.
struct BatchSchedule {
    private let concurrency: Int
    private let byteLimit: Int
    /// For each operation, the place of the next one on the same key.
    private var successors: [Int?]
    /// The places of the operations that can start, the earliest last.
    private var ready: [Int] = []
    private var runningCount = 0
    /// The results that were not taken yet, by place.
    private var results: [ByteBuffer?]
    private var resultByteCount = 0
    /// The place of the next result to take.
    private var head = 0

    /// Creates the schedule of operations with these keys. An operation without a key does not wait for another.
    init(keys: [ByteBuffer?], concurrency: Int, byteLimit: Int) {
        self.concurrency = max(1, concurrency)
        self.byteLimit = byteLimit
        successors = Array(repeating: nil, count: keys.count)
        results = Array(repeating: nil, count: keys.count)
        var lastPlaces: [ByteBuffer: Int] = [:]
        for (place, key) in keys.enumerated() {
            if let key, let previous = lastPlaces.updateValue(place, forKey: key) {
                successors[previous] = place
            } else {
                ready.append(place)
            }
        }
        ready.reverse()
    }

    /// Returns the place of an operation to start now, if any. `hasRoom` tells whether the node has memory for results.
    mutating func startNext(hasRoom: Bool) -> Int? {
        guard runningCount < concurrency, let place = ready.last,
            place == head || hasRoom && resultByteCount < byteLimit
        else { return nil }
        runningCount += 1
        return ready.removeLast()
    }

    /// Records the result of an operation that was started.
    mutating func finish(_ place: Int, with result: ByteBuffer) {
        runningCount -= 1
        results[place] = result
        resultByteCount += result.readableBytes
        if let next = successors[place] {
            ready.insert(next, at: ready.lastIndex { $0 > next }.map { $0 + 1 } ?? 0)
        }
    }

    /// Removes and returns the next result in the order of the operations, if it is there.
    mutating func takeNext() -> (place: Int, result: ByteBuffer)? {
        guard head < results.count, let result = results[head].take() else { return nil }
        resultByteCount -= result.readableBytes
        defer { head += 1 }
        return (head, result)
    }
}

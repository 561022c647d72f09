import Hashing
import StateMachines

/// The operations of a ``Pipeline`` that are in progress. Of those with the same key, only the first runs.
///
/// They are few, and mostly one, so a search is faster than a dictionary.
struct KeyOrder {
    private struct Place {
        /// `nil` if the place is free.
        var step: Pipeline.Step?
        var hash: UInt64
        var sent: UInt64 = 0
        /// The place of the next operation with the same key, or else the next free place.
        var next: Int?
    }

    private(set) var count: Int = 0
    private var places: [Place] = []
    private var firstFree: Int?

    /// The operation that has a tag, and when its request was sent.
    subscript(tag: Int) -> (step: Pipeline.Step, sent: UInt64) {
        guard let step = places[tag].step else { preconditionFailure("request \(tag) has two responses") }
        return (step, places[tag].sent)
    }

    /// Adds an operation and gives it its tag. Returns whether it may run.
    mutating func append(_ step: inout Pipeline.Step, key: ByteBuffer) -> Bool {
        let hash: UInt64 = Checksum.of(key, seed: 0)
        let last: Int? = places.indices.first {
            places[$0].hash == hash && places[$0].next == nil && places[$0].step?.key == key
        }
        step.tag = firstFree ?? places.count
        if let free = firstFree {
            firstFree = places[free].next
            places[free] = Place(step: step, hash: hash)
        } else {
            places.append(Place(step: step, hash: hash))
        }
        count += 1
        if let last { places[last].next = step.tag }
        return last == nil
    }

    mutating func noteSending(of step: Pipeline.Step, at time: UInt64) { places[step.tag].sent = time }

    /// Removes an operation that has run, and returns the next one with its key.
    mutating func remove(_ step: Pipeline.Step) -> Pipeline.Step? {
        let next: Int? = places[step.tag].next
        places[step.tag] = Place(step: nil, hash: 0, next: firstFree)
        firstFree = step.tag
        count -= 1
        if count == 0, places.count > 1 {
            places.removeAll(keepingCapacity: true)
            firstFree = nil
        }
        return next.flatMap { places[$0].step }
    }
}

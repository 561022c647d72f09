/// A set of dots without gaps: for each actor, all of its dots from 1 up to a counter.
///
/// Stored as one sorted array, since a key has few actors. Two vectors are equal if and only if they contain
/// the same dots.
public struct VersionVector: Hashable, Sendable {
    /// The newest dot of each actor, sorted by actor. Each actor occurs once.
    public private(set) var entries: [Dot]

    /// Creates an empty vector.
    public init() {
        entries = []
    }

    /// Creates a vector from the newest dot of each actor, in any order. If an actor has several, the highest counts.
    public init(_ newest: some Sequence<Dot>) {
        self.init()
        for dot in newest {
            raise(dot.actor, to: dot.counter)
        }
    }

    /// Creates a vector from entries that are sorted by actor, with each actor only once.
    init(sorted entries: [Dot]) {
        self.entries = entries
    }

    /// The number of actors.
    public var count: Int { entries.count }

    /// Whether the vector contains no dot.
    public var isEmpty: Bool { entries.isEmpty }

    /// The counter up to which the vector contains all dots of `actor`, or 0 if it contains none. O(log n).
    public subscript(actor: ActorID) -> UInt64 {
        let index = position(of: actor)
        return index < entries.count && entries[index].actor == actor ? entries[index].counter : 0
    }

    /// Returns whether the vector contains the dot. O(log n).
    public func contains(_ dot: Dot) -> Bool {
        dot.counter <= self[dot.actor]
    }

    /// Returns whether this vector contains every dot of `other`; every vector dominates itself. O(n + m).
    public func dominates(_ other: VersionVector) -> Bool {
        guard other.entries.count <= entries.count else { return false }
        var index = 0
        for entry in other.entries {
            while index < entries.count, entries[index].actor < entry.actor {
                index += 1
            }
            guard index < entries.count, entries[index].actor == entry.actor, entries[index].counter >= entry.counter
            else { return false }
            index += 1
        }
        return true
    }

    /// Adds every dot of `other`. O(n + m). Allocates only if `other` adds an actor.
    public mutating func merge(_ other: VersionVector) {
        var index = 0
        for (offset, entry) in other.entries.enumerated() {
            while index < entries.count, entries[index].actor < entry.actor {
                index += 1
            }
            guard index < entries.count, entries[index].actor == entry.actor else {
                rebuild(from: index, with: other.entries[offset...])
                return
            }
            if entries[index].counter < entry.counter {
                entries[index] = entry
            }
            index += 1
        }
    }

    /// Adds all dots of `actor` up to `counter`.
    mutating func raise(_ actor: ActorID, to counter: UInt64) {
        let index = position(of: actor)
        if index < entries.count, entries[index].actor == actor {
            if entries[index].counter < counter {
                entries[index] = Dot(actor: actor, counter: counter)
            }
        } else if counter > 0 {
            entries.insert(Dot(actor: actor, counter: counter), at: index)
        }
    }

    /// Returns the index of the first entry whose actor is not less than `actor`.
    private func position(of actor: ActorID) -> Int {
        var low = 0
        var high = entries.count
        while low < high {
            let middle = (low + high) / 2
            if entries[middle].actor < actor {
                low = middle + 1
            } else {
                high = middle
            }
        }
        return low
    }

    /// Completes a merge from the first missing actor on. The entries before `start` are merged already.
    private mutating func rebuild(from start: Int, with others: ArraySlice<Dot>) {
        var merged: [Dot] = []
        merged.reserveCapacity(entries.count + others.count)
        merged.append(contentsOf: entries[..<start])
        var mine = entries[start...]
        var theirs = others
        while let left = mine.first, let right = theirs.first {
            if left.actor == right.actor {
                merged.append(max(left, right))
                mine.removeFirst()
                theirs.removeFirst()
            } else if left < right {
                merged.append(left)
                mine.removeFirst()
            } else {
                merged.append(right)
                theirs.removeFirst()
            }
        }
        merged.append(contentsOf: mine)
        merged.append(contentsOf: theirs)
        entries = merged
    }
}

extension VersionVector: CustomStringConvertible {
    /// The newest dot of each actor, as `{a1b2c3d4/7:12}`.
    public var description: String {
        "{\(entries.map(\.description).joined(separator: ", "))}"
    }
}

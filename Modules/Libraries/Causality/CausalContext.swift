/// The known writes of a key: a set of dots, stored as a version vector and a small cloud of single dots beyond it.
///
/// The cloud is for sets with gaps: a client that wrote without reading knows only its own write, for example the
/// ninth, and none before. Objects on replicas rarely have one. The form is canonical: every dot that fits into the
/// vector is in it, so two contexts are equal if and only if they contain the same dots.
public struct CausalContext: Hashable, Sendable {
    /// The dots of each actor up to its first gap.
    public private(set) var vector: VersionVector
    /// The dots beyond the vector, sorted. Each is at least two above its actor's counter in the vector.
    public private(set) var cloud: [Dot]

    /// Creates an empty context: no write is known.
    public init() {
        vector = VersionVector()
        cloud = []
    }

    /// Creates the context of these dots, which may be in any order.
    public init(_ dots: some Sequence<Dot>) {
        self.init()
        for dot in dots {
            insert(dot)
        }
    }

    /// Creates the context of all dots in `vector`.
    public init(_ vector: VersionVector) {
        self.vector = vector
        cloud = []
    }

    /// Creates a context from parts that are in canonical form already.
    init(vector: VersionVector, cloud: [Dot]) {
        self.vector = vector
        self.cloud = cloud
    }

    /// Whether the context contains no dot.
    public var isEmpty: Bool { vector.isEmpty && cloud.isEmpty }

    /// The number of entries in the vector and dots in the cloud, which determines the size in memory and on the wire.
    public var entryCount: Int { vector.count + cloud.count }

    /// Returns whether the context contains the dot. O(log n).
    public func contains(_ dot: Dot) -> Bool {
        if vector.contains(dot) {
            return true
        }
        guard !cloud.isEmpty else { return false }
        let index = cloudPosition(of: dot)
        return index < cloud.count && cloud[index] == dot
    }

    /// Returns the highest known counter of `actor`, with or without gaps below it, or 0 if there is none. O(log n).
    public func highestCounter(of actor: ActorID) -> UInt64 {
        if !cloud.isEmpty {
            let end = cloudPosition(of: Dot(actor: actor, counter: .max))
            if end > 0, cloud[end - 1].actor == actor {
                return cloud[end - 1].counter
            }
        }
        return vector[actor]
    }

    /// Returns whether this context contains every dot of `other`. O(n + m) for the vectors, O(log n) for each dot of
    /// `other`'s cloud.
    public func descends(from other: CausalContext) -> Bool {
        // This is exact because of the canonical form: a dot of this cloud is never adjacent to this vector. So if the
        // other vector is not dominated by this one, it contains a dot that this context lacks.
        vector.dominates(other.vector) && other.cloud.allSatisfy(contains)
    }

    /// Adds a dot, or returns `false` if it was known. O(log n), or O(n) if it is inserted between others.
    @discardableResult
    public mutating func insert(_ dot: Dot) -> Bool {
        let contiguous = vector[dot.actor]
        guard dot.counter > contiguous else { return false }
        guard !cloud.isEmpty || dot.counter > contiguous + 1 else {
            vector.raise(dot.actor, to: dot.counter)
            return true
        }
        let index = cloudPosition(of: dot)
        if index < cloud.count, cloud[index] == dot {
            return false
        }
        guard dot.counter == contiguous + 1 else {
            cloud.insert(dot, at: index)
            return true
        }
        // The gap is closed: the dots that now follow without a gap move into the vector.
        var counter = dot.counter
        var end = index
        while end < cloud.count, cloud[end] == Dot(actor: dot.actor, counter: counter + 1) {
            counter += 1
            end += 1
        }
        vector.raise(dot.actor, to: counter)
        cloud.removeSubrange(index..<end)
        return true
    }

    /// Adds every dot of `other`. O(n + m). Allocates only if `other` adds an actor or a dot beyond the vector.
    public mutating func merge(_ other: CausalContext) {
        if cloud.isEmpty, other.cloud.isEmpty {
            vector.merge(other.vector)
        } else if !descends(from: other) {
            vector.merge(other.vector)
            compact(other.cloud)
        }
    }

    /// Returns the context without the later dots of the actor of `last`. O(n).
    func ending(with last: Dot) -> CausalContext {
        guard highestCounter(of: last.actor) > last.counter else { return self }
        let entries = vector.entries.map { $0.actor == last.actor ? min($0, last) : $0 }
        return CausalContext(
            vector: VersionVector(sorted: entries), cloud: cloud.filter { $0.actor != last.actor || $0 <= last })
    }

    /// Returns the context without a dot and the later ones of its actor. O(n).
    func ending(before first: Dot) -> CausalContext {
        guard first.counter == 1 else { return ending(with: Dot(actor: first.actor, counter: first.counter - 1)) }
        return CausalContext(
            vector: VersionVector(sorted: vector.entries.filter { $0.actor != first.actor }),
            cloud: cloud.filter { $0.actor != first.actor })
    }

    /// Merges another sorted cloud into this one, and moves every dot that fits into the vector.
    private mutating func compact(_ other: [Dot]) {
        var beyond: [Dot] = []
        beyond.reserveCapacity(cloud.count + other.count)
        var (left, right) = (0, 0)
        // The dots of one actor are adjacent.
        var actor: ActorID?
        var contiguous: UInt64 = 0
        while left < cloud.count || right < other.count {
            let dot: Dot
            if right == other.count || (left < cloud.count && cloud[left] < other[right]) {
                dot = cloud[left]
                left += 1
            } else {
                dot = other[right]
                right += 1
            }
            if actor != dot.actor {
                actor = dot.actor
                contiguous = vector[dot.actor]
            }
            if dot.counter == contiguous + 1 {
                contiguous = dot.counter
                vector.raise(dot.actor, to: contiguous)
            } else if dot.counter > contiguous, beyond.last != dot {
                beyond.append(dot)
            }
        }
        cloud = beyond
    }

    /// Returns the index of the first dot of the cloud that is not less than `dot`.
    private func cloudPosition(of dot: Dot) -> Int {
        var low = 0
        var high = cloud.count
        while low < high {
            let middle = (low + high) / 2
            if cloud[middle] < dot {
                low = middle + 1
            } else {
                high = middle
            }
        }
        return low
    }
}

extension CausalContext: CustomStringConvertible {
    /// The vector, and the cloud if there is one, as `{a1b2c3d4/7:12} + [a1b2c3d4/7:15]`.
    public var description: String {
        cloud.isEmpty ? "\(vector)" : "\(vector) + [\(cloud.map(\.description).joined(separator: ", "))]"
    }
}

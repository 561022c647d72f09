import Causality
import Coordinator
import StateMachines

/// A key of an ``AtomicWorkload``, with all of its calls.
package struct AtomicKey: Sendable {
    /// How clients use a key.
    package enum Model: String, CaseIterable, Sendable {
        /// They increment it.
        case counter
        /// They append tokens, and take all of them out.
        case log
        /// They set it if it is absent, with an expiry, and renew or delete it if it is theirs.
        case lock
        /// They read it, and replace it if it is unchanged.
        case swap
        /// It is a log that also gets plain writes.
        case mixed
    }

    /// The beginning of all names.
    package static let prefix = "atomic-"
    /// The time within which a plain write must be acknowledged to be in one order with atomic ones, in nanoseconds.
    static let plainWriteLimit: Int64 = 5_000_000_000

    package let name: String
    package let model: Model
    /// In the order of their beginnings.
    package internal(set) var calls: [AtomicCall] = []
    /// Until when clients leave it alone, so that it can be reaped.
    var restsUntil: Int64 = 0

    init(_ model: Model, number: Int) {
        name = "\(Self.prefix)\(model.rawValue)-\(number)"
        self.model = model
    }

    package var key: ByteBuffer { ByteBuffer(string: name) }

    /// The beginning of the first plain write that may have been applied, and was not acknowledged in time.
    var firstWeakWrite: Int64? { calls.first(where: \.isWeakWrite)?.began }

    /// Whether no write with an unknown outcome can still follow the last one. An atomic one cannot once a later one is
    /// done.
    package var isLastWriteFinal: Bool { firstWeakWrite == nil }

    /// Returns the calls, with a sloppy read in place of each that may have been answered by one.
    ///
    /// That is a read that is strict only for registers, or a delete that needs a vote, unless it shows the value of
    /// a vote. Without faults, a sloppy read of a majority misses no chosen vote.
    func orderedCalls(isHealthy: Bool) -> [AtomicCall] {
        // Only looked up, never iterated.
        var atomicDots: Set<Dot> = []
        for call in calls where model == .mixed && !call.isPlainWrite {
            if let dot = call.response?.dot { atomicDots.insert(dot) }
        }
        return calls.map { call in
            let isStrict =
                switch (call.kind, call.operation.needsVote) {
                case (.registerRead(.quorum), _), (_, true): isHealthy && model != .mixed
                case (.registerRead, _): false
                case (_, false): true
                }
            guard !isStrict, call.isAnsweredByRead else { return call }
            if case .found(let object) = call.response,
                object.siblings.contains(where: { $0.bytes != nil && (model != .mixed || atomicDots.contains($0.dot)) })
            {
                return call
            }
            return AtomicCall(kind: .sloppyRead, began: call.began)
        }
    }

    /// Returns a violation that is about these calls.
    package func violation(_ rule: Invariant, _ what: String, calls: [Int]) -> Violation {
        Violation(rule, what, key: name, writes: calls)
    }

    /// Returns the calls around the last one that a violation is about, with the incidents between them.
    package func story(of violation: Violation, incidents: [(time: Int64, what: String)]) -> [String] {
        guard let last = violation.writes.max() ?? calls.indices.last else { return [] }
        let end = calls.lastIndex { $0.began <= calls[last].ended } ?? last
        let shown = calls.indices.filter {
            (last - Story.lineLimit / 2...end).contains($0) || violation.writes.contains($0)
        }
        var incidents = incidents.drop { $0.time < calls[max(last - Story.lineLimit / 2, 0)].began }
        return shown.flatMap { number in
            let earlier = incidents.prefix { $0.time <= calls[number].began }
            incidents.removeFirst(earlier.count)
            return earlier.map { "  \(Instant(nanoseconds: $0.time)) ── \($0.what)" }
                + ["\(violation.writes.contains(number) ? Story.mark : " ") \(calls[number])"]
        }
    }
}

extension AtomicCall {
    /// Whether it is a plain write with the weaker promise: it may stay a sibling of later atomic writes.
    var isWeakWrite: Bool {
        isPlainWrite && outcome != .notApplied && (outcome != .done || ended - began > AtomicKey.plainWriteLimit)
    }
}

import Causality
import Coordinator
import StateMachines

/// The search for an order of the calls of one key that explains their responses.
///
/// It is the depth-first search of Wing and Gong ("Testing and verifying concurrent objects", 1993), which remembers
/// where it has been (Lowe, "Testing for linearizability", 2017). A call with an unknown outcome may take effect at any
/// later time, so each would double the work. Three reductions prevent that:
///
/// - A position is skipped if it was reached before with a subset of these calls.
/// - Values that no call tells apart count as one value.
/// - Of such calls with the same effect, only the earliest unused one is tried.
struct OrderSearch {
    enum Verdict: Equatable {
        case linearizable
        /// No order explains this call together with all that ended before it.
        case unexplained(call: Int)
        /// The work has reached its limit, and no order that was tried explains this call.
        case undecided(call: Int)
    }

    /// The calls with a known outcome that are in the order, and the value after them.
    private struct Position: Hashable {
        /// This many steps have begun early enough to be next. All but the ``open`` ones are in the order.
        var begun = 0
        /// Sorted by their ends.
        var open: [Int] = []
        var value: AtomicStep.Value?
    }

    /// A position, and the unknown steps that have led to it.
    private typealias Path = (position: Position, used: WriteSet)

    /// The steps with a known outcome by their beginnings, and the numbers of their calls.
    private var known: [(step: AtomicStep, call: Int)] = []
    private var unknown: [AtomicStep] = []
    /// The indices of the unknown steps, grouped by their effects.
    private var groups: [[Int]] = []
    /// All beginnings of the values that some call compares; `nil` if each value matters, because it is a number.
    private var prefixes: Set<ByteBuffer>? = []

    /// Creates a search among calls in the order of their beginnings.
    ///
    /// The parameters are those of ``AtomicStep/init(_:until:tolerance:isMixed:)``.
    init(_ calls: [AtomicCall], until end: Int64 = .max, tolerance: Int64?) {
        let isMixed = calls.contains(where: \.isPlainWrite)
        for (number, call) in calls.enumerated() {
            guard let step = AtomicStep(call, until: end, tolerance: tolerance, isMixed: isMixed) else { continue }
            if case .increment = step.operation.change { prefixes = nil }
            for value in step.comparedValues { notePrefixes(of: value) }
            if step.report == .unknown { unknown.append(step) } else { known.append((step, number)) }
        }
        var effects: [AtomicOperation] = []
        for (index, step) in unknown.enumerated() {
            let effect = effect(of: step)
            if let effect, let group = effects.firstIndex(of: effect) {
                groups[group].append(index)
            } else {
                effects.append(effect ?? AtomicOperation(.none))
                groups.append([index])
            }
        }
    }

    /// Searches at most this many positions.
    func run(limit: Int) -> Verdict {
        var stack: [Path] = [(opening(Position()), WriteSet())]
        // Only looked up, never iterated.
        var visited: [Position: [WriteSet]] = [:]
        var furthest: Int?
        var work = 0
        while let (position, used) = stack.popLast() {
            guard let due = position.open.first else { return .linearizable }
            if visited[position]?.contains(where: { $0.isSubset(of: used) }) == true { continue }
            visited[position, default: []].removeAll { used.isSubset(of: $0) }
            visited[position, default: []].append(used)
            furthest = furthest.flatMap { known[$0].step.ended >= known[due].step.ended ? $0 : nil } ?? due
            work += 1
            guard work <= limit else { return .undecided(call: known[furthest ?? due].call) }
            stack += successors(of: (position, used), before: known[due].step.ended).reversed()
        }
        return .unexplained(call: known[furthest ?? 0].call)
    }

    /// Returns the ways to go on with something that happens by `deadline`, the most likely first.
    private func successors(of path: Path, before deadline: Int64) -> [Path] {
        let (position, used) = path
        var paths: [Path] = []
        for (place, index) in position.open.enumerated() {
            guard case .leaves(let value) = known[index].step.apply(to: position.value) else { continue }
            var next = position
            next.open.remove(at: place)
            next.value = blurred(value)
            // Nothing is gained by putting off a read that is possible now.
            if known[index].step.isRead { return [(opening(next), used)] }
            paths.append((opening(next), used))
        }
        var next = position
        if let expiry = position.value?.expiry, expiry.lowerBound <= deadline {
            next.value = nil
            paths.append((next, used))
        }
        // An unknown step has rather led to a value that some call has seen, than to one of the many others.
        var unseen: [Path] = []
        for group in groups {
            guard let index = group.first(where: { !used.contains($0) }), unknown[index].began <= deadline,
                case .leaves(let value) = unknown[index].apply(to: position.value), value != position.value
            else { continue }
            var more = used
            more.insert(index)
            next.value = blurred(value)
            if next.value == value { paths.append((next, more)) } else { unseen.append((next, more)) }
        }
        return paths + unseen
    }

    /// Opens the steps that begin before any open one has ended.
    private func opening(_ position: Position) -> Position {
        var position = position
        while position.begun < known.count {
            let step = known[position.begun].step
            guard step.began <= position.open.first.map({ known[$0].step.ended }) ?? .max else { break }
            let place = position.open.firstIndex { known[$0].step.ended > step.ended }
            position.open.insert(position.begun, at: place ?? position.open.count)
            position.begun += 1
        }
        return position
    }

    // MARK: - Values that no call tells apart

    private mutating func notePrefixes(of value: ByteBuffer) {
        var prefix = value.slice()
        while prefixes?.insert(prefix).inserted == true, prefix.readableBytes > 0 {
            prefix.moveWriterIndex(to: prefix.writerIndex - 1)
        }
    }

    /// Keeps only the length of a value that no call compares, whatever is appended to it.
    private func blurred(_ value: AtomicStep.Value?) -> AtomicStep.Value? {
        guard var value, prefixes?.contains(value.bytes) == false else { return value }
        value.bytes = Self.blank(value.bytes)
        return value
    }

    private static func blank(_ bytes: ByteBuffer) -> ByteBuffer {
        ByteBuffer(repeating: 0xff, count: bytes.readableBytes)
    }

    /// Returns an operation that is the same for unknown steps with the same effect, or `nil` if no other has it.
    private func effect(of step: AtomicStep) -> AtomicOperation? {
        if case .unchanged = step.operation.condition { return nil }
        var change = step.operation.change
        switch change {
        case .set(let bytes, _, let expiry) where prefixes?.contains(bytes) == false:
            // The expiry of an unknown step may come at any time.
            change = .set(Self.blank(bytes), contentType: "", expiry.map { $0 == .never ? $0 : .at(milliseconds: 1) })
        case .append(let bytes) where prefixes?.contains(where: { $0.ends(with: bytes) }) == false:
            change = .append(Self.blank(bytes))
        default: break
        }
        return AtomicOperation(change, if: step.operation.condition)
    }
}

extension ByteBuffer {
    fileprivate func ends(with other: ByteBuffer) -> Bool {
        readableBytesView.suffix(other.readableBytes) == other.readableBytesView
    }
}

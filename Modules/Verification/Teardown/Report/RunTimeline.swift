import Coordinator
import Histories

/// A run in at most ``columnLimit`` columns of equal length, with its nodes, faults and phases.
///
/// It has the same size for a run of a minute and one of a day, apart from the list of the faults.
struct RunTimeline: Sendable {
    /// The requests that ended in one column.
    struct Column: Sendable {
        var succeeded = 0
        var failed = 0
        var unknown = 0
        var latencies: RequestTally.Latencies?
    }

    /// A fault from its begin to its end. Both are equal if it was over at once.
    struct Fault: Sendable {
        let kind: FaultKind
        let number: Int
        let begin: Int64
        var end: Int64
        /// What the run says of its begin.
        let text: String
    }

    /// A phase, with the requests that ended in it.
    struct Phase: Sendable {
        let phase: RunPhase
        let begin: Int64
        var end: Int64
        var requests = RequestTally()
    }

    /// The most columns.
    static let columnLimit = 600
    /// The most nodes that are shown.
    static let nodeLimit = 64

    /// When the run ended, in nanoseconds since its beginning.
    let end: Int64
    /// The length of a column in nanoseconds.
    let columnWidth: Int64
    private(set) var columns: [Column] = []
    private(set) var nodes: [NodeTimeline] = []
    /// In the order in which they began.
    private(set) var faults: [Fault] = []
    private(set) var phases: [Phase] = []
    /// The requests of each kind.
    private(set) var requests: [(kind: String, tally: RequestTally)] = []
    /// Why requests failed, the most frequent reason first.
    private(set) var reasons: [(reason: String, count: Int)] = []

    /// Summarizes a run. O(n log n) in its requests.
    init(_ events: [(time: Int64, event: RunEvent)], _ history: History, plan: [PlannedFault]) {
        var end: Int64 = 1_000_000_000
        for (time, _) in events {
            end = max(end, Instants.clamped(time))
        }
        for operation in history.operations where operation.outcome != .pending {
            end = max(end, Instants.clamped(operation.ended))
        }
        self.end = end
        columnWidth = Self.columnWidth(for: end)
        add(events, plan: plan)
        add(history)
    }

    /// Returns the shortest usual length that gives no more columns than the limit.
    static func columnWidth(for length: Int64) -> Int64 {
        let tenths: [Int64] = [5, 10, 20, 50, 100, 150, 300, 600]
        func fits(_ width: Int64) -> Bool { length / width < columnLimit }
        if let width = tenths.lazy.map({ $0 * 100_000_000 }).first(where: fits) {
            return width
        }
        var width: Int64 = 120_000_000_000
        while !fits(width) { width *= 2 }
        return width
    }

    // MARK: - Events

    private mutating func add(_ events: [(time: Int64, event: RunEvent)], plan: [PlannedFault]) {
        struct FaultName: Hashable {
            var kind: FaultKind
            var number: Int
        }
        let planned = Dictionary(plan.map { (FaultName(kind: $0.kind, number: $0.number), $0) }) { first, _ in first }
        var open: [FaultName: Int] = [:]
        var nodes: [Int: NodeTimeline] = [:]

        func change(_ host: Int, _ change: (inout NodeTimeline) -> Void) {
            guard (0..<Self.nodeLimit).contains(host) else { return }
            change(
                &nodes[
                    host,
                    default: NodeTimeline(
                        host: host, columnWidth: columnWidth, columnCount: Int(end / columnWidth) + 1)])
        }

        for (time, event) in events {
            let time = Instants.clamped(time)
            switch event {
            case .started(let host, _): change(host) { $0.start(at: time) }
            case .ended(let host): change(host) { $0.end(at: time) }
            case .usage(let host, let bytes, let processor):
                change(host) { $0.use(residentBytes: bytes, processor: processor, at: time) }
            case .fault(let kind, let number, let isBegin, let text):
                let name = FaultName(kind: kind, number: number)
                // A plan also names hosts that may join later.
                for host in planned[name]?.hosts ?? [] where nodes[host] != nil {
                    if kind == .pause { change(host) { $0.pause(isBegin, at: time) } }
                    if kind == .leave, !isBegin { change(host) { $0.leave() } }
                }
                if isBegin {
                    open[name] = faults.count
                    faults.append(Fault(kind: kind, number: number, begin: time, end: time, text: text))
                } else if let index = open.removeValue(forKey: name) {
                    faults[index].end = max(time, faults[index].begin)
                }
            case .phase(let phase):
                endPhase(at: time)
                phases.append(Phase(phase: phase, begin: time, end: time))
            default: break
            }
        }
        endPhase(at: end)
        // All faults are over when the recovery begins.
        let faultsEnd = phases.first { $0.phase == .recovery }?.begin ?? end
        for (name, index) in open where planned[name]?.duration != 0 || name.kind.durations == nil {
            faults[index].end = max(faultsEnd, faults[index].begin)
        }
        self.nodes = nodes.values.sorted { $0.host < $1.host }
        for index in self.nodes.indices {
            self.nodes[index].finish(at: end)
        }
    }

    private mutating func endPhase(at time: Int64) {
        guard let last = phases.indices.last else { return }
        phases[last].end = max(time, phases[last].begin)
    }

    // MARK: - Requests

    private mutating func add(_ history: History) {
        let names = ["read", "strict read", "write", "strict write", "delete"]
        var kinds = Array(repeating: RequestTally(), count: names.count)
        var tallies = Array(repeating: RequestTally(), count: Int(end / columnWidth) + 1)
        var reasons: [String: Int] = [:]
        for operation in history.operations where operation.outcome != .pending {
            let time = Instants.clamped(operation.ended)
            if operation.outcome != .done {
                reasons[operation.failure?.reason ?? "no response", default: 0] += 1
            }
            tallies[Int(time / columnWidth)].add(operation)
            if let phase = phases.lastIndex(where: { $0.begin <= time }) {
                phases[phase].requests.add(operation)
            }
            let strictness = operation.options.sloppy ? 0 : 1
            switch operation.kind {
            case .read: kinds[strictness].add(operation)
            case .write(let write):
                let isDelete = history.keys[operation.key].writes[write].value == nil
                kinds[isDelete ? 4 : 2 + strictness].add(operation)
            }
        }
        columns = tallies.map {
            Column(
                succeeded: $0.succeeded, failed: $0.failed, unknown: $0.unknown, latencies: $0.summarizedLatencies())
        }
        self.reasons = reasons.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.map {
            (reason: $0.key, count: $0.value)
        }
        requests = zip(names, kinds).filter { $0.1.count > 0 }.map { (kind: $0.0, tally: $0.1) }
    }
}

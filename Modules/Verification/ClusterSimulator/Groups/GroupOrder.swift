import Histories

/// Judges whether what the clients of one group have seen is linearizable.
///
/// A state is *chosen* once a client has seen it, or a later one that is based on it. The chosen states of an era have
/// to form one line, with each request at most once, and no request may see less than was chosen when it began. Eras
/// have to follow each other, and each but the last has to end with a wipe. So no search is needed.
struct GroupOrder {
    /// What was known when a request began.
    struct Start {
        /// The last chosen state of each era that was not known to be over.
        fileprivate let tips: [Int]
        /// The number of eras that were.
        fileprivate let endedCount: Int
    }

    private let oracle: GroupOracle
    /// The last chosen state of each era, and the chosen state of each request. Neither is iterated.
    private var tips: [Int: Int] = [:]
    private var chosen: [Int: Int] = [:]
    private var current: [Int] = []
    private var ended: [Int] = []
    /// The requests that have ended without a write.
    private var unapplied: Set<Int> = []

    init(of oracle: GroupOracle) {
        self.oracle = oracle
    }

    var start: Start { Start(tips: current.compactMap { tips[$0] }, endedCount: ended.count) }

    mutating func noteUnapplied(_ request: Int) throws(Violation) {
        unapplied.insert(request)
        if chosen[request] != nil { throw Self.repeated(request) }
    }

    /// Takes the run whose output a client has got.
    mutating func note(_ run: GroupOracle.Run, since start: Start) throws(Violation) {
        let era: Int? = run.seen.map { oracle.states[$0].era }
        let isOver: Bool = era.map(ended.prefix(start.endedCount).contains) ?? false
        guard !isOver, !start.tips.contains(where: { oracle.states[$0].era == era && $0 > run.seen ?? 0 }) else {
            throw Violation(.groupsAreLinearizable, "request \(run.request) misses a write that had ended before it")
        }
        if let state = run.made ?? run.seen { try choose(state) }
        if run.made == nil { try noteUnapplied(run.request) }
        for other in start.tips.map({ oracle.states[$0].era }) where other != era && current.contains(other) {
            current.removeAll { $0 == other }
            ended.append(other)
            try checkEnd(of: other)
        }
    }

    /// Checks the ends of all eras again, with the outcomes that have come since.
    func checkEnds() throws(Violation) {
        for era in ended { try checkEnd(of: era) }
    }

    private mutating func choose(_ last: Int) throws(Violation) {
        let era: Int = oracle.states[last].era
        var next: Int? = last
        while let state = next, chosen[oracle.states[state].request] != state {
            let request: Int = oracle.states[state].request
            guard isOpen(request) else { throw Self.repeated(request) }
            chosen[request] = state
            next = oracle.states[state].parent
        }
        guard next != last else { return }
        guard next == tips[era] else { throw lost(tips[era] ?? era) }
        if tips.updateValue(last, forKey: era) == nil { current.append(era) }
    }

    /// Throws unless requests with unknown outcomes can have led from the last chosen state of an era to a wipe.
    private func checkEnd(of era: Int) throws(Violation) {
        guard let tip = tips[era], !oracle.states[tip].isWiped else { return }
        var possible: Set<Int> = [tip]
        for number in oracle.states.indices.dropFirst(tip + 1) {
            let state: GroupOracle.State = oracle.states[number]
            guard state.parent.map(possible.contains) == true, isOpen(state.request) else { continue }
            if state.isWiped { return }
            possible.insert(number)
        }
        throw lost(tip)
    }

    private func isOpen(_ request: Int) -> Bool { chosen[request] == nil && !unapplied.contains(request) }

    private func lost(_ state: Int) -> Violation {
        Violation(.groupsAreLinearizable, "the write of request \(oracle.states[state].request) is lost")
    }

    private static func repeated(_ request: Int) -> Violation {
        Violation(.programsRunOnce, "request \(request) has written twice, or although its outcome denies that")
    }
}

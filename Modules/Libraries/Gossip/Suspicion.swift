import StateMachines

/// A suspicion and its timeout, which shrinks with every further accuser (Lifeguard, section IV-B).
struct Suspicion {
    /// When the suspicion began at this member.
    private(set) var start: Instant
    /// The shortest and the longest timeout in nanoseconds.
    let minimum: Int64
    let maximum: Int64
    /// Lifeguard's K: the number of further accusers that shorten the timeout to its minimum.
    let confirmationLimit: Int
    /// The members that accused this one, in order; at most K + 1.
    private(set) var accusers: [NodeID]
    /// Whether another member has already declared this one unreachable, so that the timeout is the minimum.
    private(set) var isShortened = false

    init(start: Instant, minimum: Int64, maximum: Int64, confirmationLimit: Int, accuser: NodeID) {
        self.start = start
        self.minimum = minimum
        self.maximum = max(minimum, maximum)
        self.confirmationLimit = confirmationLimit
        accusers = [accuser]
    }

    /// When the member becomes unreachable: max(Min, Max − (Max − Min) · log(C + 1) / log(K + 1)) after the start.
    var deadline: Instant {
        start.advanced(byNanoseconds: timeout)
    }

    private var timeout: Int64 {
        let confirmations = accusers.count - 1
        guard !isShortened, confirmations < confirmationLimit else { return minimum }
        guard confirmations > 0 else { return maximum }
        let share = naturalLogarithm(Double(confirmations + 1)) / naturalLogarithm(Double(confirmationLimit + 1))
        return max(minimum, maximum - Int64(Double(maximum - minimum) * share))
    }

    /// Returns whether the accuser is a new one, and among the first K.
    func counts(_ accuser: NodeID) -> Bool {
        accusers.count <= confirmationLimit && !accusers.contains(accuser)
    }

    /// Adds a further accuser; returns `false` if it does not count.
    mutating func confirm(by accuser: NodeID) -> Bool {
        guard counts(accuser) else { return false }
        accusers.append(accuser)
        return true
    }

    /// Shortens the timeout to its minimum.
    mutating func shorten() {
        isShortened = true
    }

    /// Extends the suspicion by the time for which this process was paused.
    mutating func shift(byNanoseconds delta: Int64) {
        start = start.advanced(byNanoseconds: delta)
    }
}

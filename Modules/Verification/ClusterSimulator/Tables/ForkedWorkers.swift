import Histories

/// Clients that update the same items under one invocation, as processes do whose random numbers were copied.
struct ForkedWorkers {
    let writes: [SimulatedWrite]
    /// Whether the first of them sends a retry, after a first try that has never arrived.
    private let hasRetry: Bool

    init(_ writers: Range<Int>, of names: ArraySlice<ItemName>, hasRetry: Bool, at time: Int64) {
        self.hasRetry = hasRetry
        writes = writers.map { writer in
            SimulatedWrite(
                names.map { ModelAction(name: $0, kind: .update(colour: nil), writer: writer, mustExist: nil) },
                naming: .shared(with: writers.lowerBound, isRetry: hasRetry && writer == writers.lowerBound),
                reachesFurther: false, at: time)
        }
    }

    /// Checks the replies before some time. The history shows whether the other writes were applied.
    func judge(before end: Int64) throws(Violation) {
        let absorbed = writes.filter { $0.isAbsorbed(before: end) }.map { $0.actions[0].writer }
        guard absorbed.count <= (hasRetry ? 1 : 0) else {
            throw Violation(.firstTriesCount, "the requests \(absorbed) were acknowledged, and not applied")
        }
    }
}

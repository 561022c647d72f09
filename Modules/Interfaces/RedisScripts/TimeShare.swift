import Coordinator

/// Decides how much processor time a script gets of a thread that other clients wait for.
///
/// Times are in nanoseconds. The `work` of a `ProgramState` is in units of 10 ns.
struct TimeShare {
    /// How much longer commands take in this build than in an optimized one.
    #if DEBUG
    private static let slowdown = 40
    #else
    private static let slowdown = 1
    #endif

    /// The time of one script, and the time of a batch after which no further script begins.
    static let standardLimit = 5_000_000 * slowdown
    /// The work of each program that does not count for its batch, so that a full batch of small scripts fits.
    static let freeWork = 2_500 * slowdown
    static let busy = RequestFailure.busy(retryAfterMilliseconds: 5)

    let limit: Int
    /// The time of the scripts that were ended at a limit, in one commit of the store. All of its batches have one wall
    /// time, whatever their keys.
    private var wasted = (wall: UInt64(0), time: 0)

    init(limit: Int = standardLimit) {
        self.limit = limit
    }

    /// Returns the work that the bytes of a script's reply count as, because its batch keeps them.
    static func work(ofReply byteCount: Int) -> Int { byteCount / 16 * slowdown }

    /// Returns the time that the next script may take. If it needs more, and that is not the ``limit``, it is ``busy``.
    ///
    /// - Parameters:
    ///   - state: What the script will run on.
    ///   - earlierWork: The state's work when the script's program began.
    func allowance(on state: ProgramState, earlierWork: Int) throws(RequestFailure) -> Int {
        guard (state.work - earlierWork) * 10 < limit else {
            throw .invalid("the transaction takes too long for a script to follow, and had no effect. Split it")
        }
        guard state.work * 10 < limit else { throw Self.busy }
        return wasted.wall == state.wall && wasted.time >= limit ? limit / 50 : limit
    }

    /// Adds the time of a script to the work of its batch.
    mutating func record(_ time: Int, hasHitLimit: Bool, on state: inout ProgramState) {
        state.work += time / 10
        if hasHitLimit { wasted = (state.wall, time + (wasted.wall == state.wall ? wasted.time : 0)) }
    }
}

import Causality
import Coordinator
import Histories

/// Checks that a value with a time to live is readable until it expires and not much longer, whichever nodes write and
/// read it, even if one clock in the cluster is wrong.
struct ExpiryChecker {
    /// The tolerance in milliseconds.
    private static let bound = ClusterClock.tolerance

    /// The clock of a node when it answered a read.
    struct ClockReading {
        /// The correct time and the node's estimate of it, in milliseconds since 1970.
        let actual: Int64
        let estimated: UInt64
        /// Whether the node had compared its clock with those of most peers since its start.
        let isCompared: Bool
    }

    /// Checks the response to a read, and records in the history when its values expire.
    func check(_ response: KeyResponse, to operation: Operation, seen reading: ClockReading, in history: inout History)
        -> Violation?
    {
        guard case .found(let object) = response else { return nil }
        let name = history.keys[operation.key].name
        for sibling in object.siblings where sibling.expiry != 0 {
            guard case .value(let bytes, _) = sibling.content,
                let number = history.keys[operation.key].write(of: bytes)
            else { continue }
            let write = history.keys[operation.key].writes[number]
            guard write.timeToLive > 0, write.expiry == 0 || write.expiry == sibling.expiry else {
                return Violation(
                    .nothingInvented,
                    "write \(number) has a time to live of \(write.timeToLive) ms, and unexpectedly expires at "
                        + "\(sibling.expiry)",
                    key: name, writes: [number])
            }
            if write.expiry == 0 {
                history.keys[operation.key].writes[number].expiry = sibling.expiry
            }
            let end = Int64(clamping: sibling.expiry)
            if write.hasComparedClocks, let (earliest, latest) = Self.ends(of: write),
                end < earliest - Self.bound || end > latest + Self.bound
            {
                return Violation(
                    .valuesEndInTime,
                    "write \(number) should expire between \(earliest) and \(latest), \(write.timeToLive) ms after "
                        + "it, but expires at \(end)",
                    key: name, writes: [number])
            }
            let isShown = sibling.isLive(at: reading.estimated)
            if reading.isCompared, isShown ? reading.actual > end + Self.bound : reading.actual < end - Self.bound {
                return Violation(
                    .valuesEndInTime,
                    "write \(number) expires at \(end), but host \(operation.node) \(isShown ? "shows" : "hides") it "
                        + "at \(reading.actual)",
                    key: name, writes: [number])
            }
        }
        return nil
    }

    /// Checks a copy whose value has lost its bytes: they can be dropped only after the value has expired.
    func checkShrunken(_ number: Int, of key: KeyHistory, host: Int, at now: Int64) -> Violation? {
        let write = key.writes[number]
        let actual = World.firstWall + now / 1_000_000
        let earliest = write.hasComparedClocks ? Self.ends(of: write)?.earliest : nil
        guard let end = write.expiry > 0 ? Int64(clamping: write.expiry) : earliest, actual < end - Self.bound else {
            return nil
        }
        return Violation(
            .valuesEndInTime,
            "write \(number) expires at \(end), but host \(host) had dropped its bytes by \(actual)", key: key.name,
            writes: [number])
    }

    /// Returns the earliest and the latest time at which a value may expire, since its time to live begins when the
    /// coordinator writes it. Returns `nil` if the write was not acknowledged.
    private static func ends(of write: Write) -> (earliest: Int64, latest: Int64)? {
        guard write.outcome == .done else { return nil }
        let first = World.firstWall + Int64(write.timeToLive)
        return (first + write.began / 1_000_000, first + write.ended / 1_000_000)
    }
}

/// The state of a record's value, which is known without reading the value. The writer provides it. The engine keeps it
/// in the head of the record and, without the time, in the index.
public enum ValueState: Hashable, Sendable {
    /// A value that does not expire.
    case lasting
    /// A value that expires at this time, in seconds since 1970.
    case ending(UInt32)
    /// No value: it was deleted, or has expired and was shrunk.
    case deleted

    /// Creates the state of a value that expires at this time, in milliseconds since 1970; 0 is never. A time after
    /// 2106 does not fit into a head and gives ``lasting``; the value itself still has it.
    public init(endingAt milliseconds: UInt64) {
        guard milliseconds > 0 else {
            self = .lasting
            return
        }
        // Round up: a value must not expire early.
        let seconds = milliseconds / 1000 + (milliseconds % 1000 == 0 ? 0 : 1)
        self = UInt32(exactly: seconds).map { .ending($0) } ?? .lasting
    }

    /// Returns whether the value had expired by this time, in seconds since 1970.
    func hasEnded(by time: UInt32) -> Bool {
        if case .ending(let end) = self { end <= time } else { false }
    }
}

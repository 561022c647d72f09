/// The time at which a value expires.
public enum Expiry: Hashable, Sendable {
    /// The value does not expire.
    case never
    /// The value expires this many milliseconds after a node has received the request, by the cluster's common time;
    /// the client's clock does not matter. At least 1.
    case after(milliseconds: UInt64)
    /// The value expires at this time, in milliseconds since 1970. Not 0.
    case at(milliseconds: UInt64)

    /// Returns the time at which a value expires that is written at `wall`, in milliseconds since 1970; 0 for never.
    public func time(from wall: UInt64) -> UInt64 {
        switch self {
        case .never: 0
        case .after(let milliseconds): wall &+ min(milliseconds, .max - wall)
        case .at(let milliseconds): milliseconds
        }
    }
}

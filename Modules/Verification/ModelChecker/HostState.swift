/// One state of a host, and one way to reach it again.
struct HostState: Sendable {
    /// What its node started from.
    let start: ModelHost.Start
    /// The index of the state before the last event; `nil` if the node has just started.
    let before: Int?
    /// The last event.
    let event: HostEvent?
    /// The time.
    let milliseconds: Int
    /// The hosts that it cannot reach, as a bit set.
    let cut: UInt8
    /// The index of its disk as a power cut would leave it.
    let disk: Int
    /// Whether a commit would change anything.
    let hasUncommitted: Bool
}

/// The result of an event at a host.
struct HostStep: Sendable {
    /// The index of the state after the event.
    let state: Int
    /// The frames that it sends, by their indexes.
    var sent: [(peer: Int, frame: Int)] = []
    /// The clients that get a response, and the response's index.
    var replies: [(client: Int, response: Int)] = []
}

/// The frames in flight, in order for each pair of hosts.
struct NetworkState: Hashable, Sendable {
    /// The indexes of the frames, by sender × 3 + receiver.
    private(set) var links: [[UInt32]] = Array(
        repeating: [], count: ModelState.nodeCount * ModelState.nodeCount)

    /// A change of the network.
    enum Change {
        /// A frame is sent over a link.
        case sent(link: Int, frame: Int)
        /// The first frame of a link arrives.
        case arrived(link: Int)
        /// All frames between two hosts are lost.
        case lost(Int, Int)

        /// The change, packed into 32 bits.
        var code: UInt32 {
            switch self {
            case .sent(let link, let frame): UInt32(link) << 26 | UInt32(frame)
            case .arrived(let link): UInt32(link) << 26 | 0x3ff_fffe
            case .lost(let first, let second): UInt32(first * ModelState.nodeCount + second) << 26 | 0x3ff_ffff
            }
        }
    }

    mutating func apply(_ change: Change) {
        switch change {
        case .sent(let link, let frame): links[link].append(UInt32(frame))
        case .arrived(let link): links[link].removeFirst()
        case .lost(let first, let second):
            links[first * ModelState.nodeCount + second] = []
            links[second * ModelState.nodeCount + first] = []
        }
    }
}

/// An event at one host, packed into 32 bits: its kind, a peer, and the index of a frame or request.
struct HostEvent: Hashable, Sendable {
    /// The kinds of events.
    enum Kind: UInt32 {
        /// A frame arrives from ``peer``.
        case frame = 1
        /// A client's request arrives.
        case request
        /// The store commits.
        case commit
        /// The connections with ``peer`` break; new ones are open at once.
        case lost
        /// The connections with ``peer`` break, and there are no new ones.
        case cut
        /// ``peer`` can be reached again.
        case reached
        /// Time passes; ``number`` is in milliseconds.
        case wait
        /// The host loses power, and its node starts again with what it had synced.
        case crash
        /// The host loses power and all objects, and its node starts again with the same identity.
        case amnesia
    }

    let code: UInt32

    /// Packs an event. `number` is the index of the frame or request, or a duration.
    init(_ kind: Kind, peer: Int = 0, number: Int = 0) {
        precondition(number < Self.numberLimit, "\(number) different frames")
        code = kind.rawValue << 28 | UInt32(peer) << 26 | UInt32(number)
    }

    /// The limit of frames, requests and milliseconds.
    static let numberLimit = 1 << 26

    var kind: Kind? { Kind(rawValue: code >> 28) }
    var peer: Int { Int(code >> 26 & 3) }
    var number: Int { Int(code & 0x3ff_ffff) }
}

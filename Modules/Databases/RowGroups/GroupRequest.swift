import StateMachines

/// A program to run on the rows of a group, at most once.
package struct GroupRequest: Equatable, Sendable {
    /// What a request waits for beyond its timeout.
    package enum Endurance: Sendable {
        case nothing
        /// A runner that is at work, on this program or on earlier ones.
        case busyRunner
        /// That, and any time without a runner or a majority, until the request is withdrawn.
        case outage
    }

    /// Bytes for the ``GroupInterpreter``.
    package let program: ByteBuffer
    /// Whether the program probably writes nothing, and so needs no session. A wrong guess costs a round trip.
    package var isRead: Bool
    /// How long the program may wait for rows, up to ``longestWait``.
    package let patience: Duration
    /// How long the request may take besides that.
    package var timeout: Duration
    package let outlasts: Endurance
    /// Whether it waits for a batch that has another reason, up to ``longestDeferral``.
    package var isDeferred: Bool = false
    /// Whether any owner of the group may answer it, if it writes nothing. It can then pass requests that its node has
    /// sent earlier, and that have no outcome yet.
    package var suitsAnyOwner: Bool = false

    package static let longestWait: Duration = .seconds(10 * 365 * 86_400)
    /// How long beyond its timeout a request that outlasts a busy runner can still begin.
    static let longestQueueing: Duration = .seconds(120)
    static let longestDeferral: Duration = .milliseconds(200)

    package init(
        program: ByteBuffer, isRead: Bool = false, patience: Duration = .zero, timeout: Duration = .seconds(5),
        outlasts: Endurance = .nothing
    ) {
        self.program = program
        self.isRead = isRead && patience <= .zero
        self.patience = min(max(patience, .zero), Self.longestWait)
        self.timeout = min(max(timeout, .zero), Self.longestWait)
        self.outlasts = outlasts
    }
}

/// How a request has ended. Each has exactly one outcome.
package enum GroupOutcome: Equatable, Sendable {
    /// The program has run once, and this is its output.
    case done(ByteBuffer)
    case notApplied(GroupFailure)
    /// The program may have run, once. It does not run after a write that its node sends later.
    case unknown(GroupFailure)

    package var failure: GroupFailure? {
        switch self {
        case .done: nil
        case .notApplied(let failure), .unknown(let failure): failure
        }
    }
}

/// Why a request has no output.
package struct GroupFailure: Error, Equatable, Sendable {
    /// The numbers travel between nodes.
    package enum Kind: UInt8, Sendable {
        case unavailable = 0
        case busy = 1
        case tooLarge = 2
        case invalid = 3
        /// No owner has a page that the program needs.
        case damaged = 4
        /// A session, a pin or a draft has run out.
        case expired = 5
        case withdrawn = 6
        case full = 7
    }

    package let kind: Kind
    package let reason: String

    package init(_ kind: Kind, _ reason: String) {
        self.kind = kind
        self.reason = reason
    }

    /// Whether it is not about the program, so that a client may repeat that.
    package var isTransient: Bool { kind == .unavailable || kind == .busy || kind == .expired }

    static let busy: Self = Self(.busy, "too many requests wait for the group: try again later")
    static let occupied: Self = Self(.busy, "the database or table was busy with long requests")
    static let timeout: Self = Self(.unavailable, "no owner of the group has answered in time")
    static let rowsAreElsewhere: Self = Self(.unavailable, "the node lacks many of the group's rows: try again later")
    package static let rowsAreLost: Self = Self(
        .damaged, "no owner has some of the data: use toystore restore --replace, or see toystore status --check")
    static let withdrawn: Self = Self(.withdrawn, "the client has withdrawn the request")

    static func tooLarge(_ what: String, limit: Int) -> Self { Self(.tooLarge, "\(what) has more than \(limit) bytes") }
}

import Causality
import Coordinator
import HTTPServing
import KeyQueries
import StateMachines

/// The parameters of a request, from its query or from the keys of a batch operation.
///
/// Parsing is strict: a parameter that is unknown, repeated or out of range is rejected by name. An option that is
/// silently ignored (`?W=3`) is a promise that is silently broken.
struct QueryParameters {
    /// The names of all parameters.
    enum Name: String, CaseIterable {
        case r, w, pr, pw, dw, timeout, sloppy, ttl, expires, resolve, atomic, increment
        case returned = "return"
        case action, local, from, status, quorum
        case prefix, after, limit, order, start, end, reverse, values, changes, cursor, wait

        /// The parameters of every request for a key. Reads accept and ignore those of writes, and vice versa, so that
        /// a client can use one set of options.
        static let common: [Name] = [.r, .w, .pr, .pw, .dw, .timeout, .sloppy]
        /// The parameters of a get.
        static let get = common + [.resolve]
        /// The parameters of a get that is not part of a batch.
        static let singleGet: [Name] = get + [.wait]
        /// The parameters of a put.
        static let put = common + [.ttl, .expires, .returned, .atomic]
        /// The parameters of a delete.
        static let delete = common + [.atomic]
        /// The parameters of an increment.
        static let post = common + [.increment, .ttl, .expires, .atomic]
        /// The parameters of a listing.
        static let listing: [Name] = [.prefix, .after, .limit, .r, .pr, .timeout, .sloppy, .resolve, .order] + range
        /// The parameters that only a listing in the order of the keys has.
        static let range: [Name] = [.start, .end, .reverse, .values, .changes]
        /// The parameters of a feed.
        static let feed: [Name] = [.prefix, .cursor, .wait, .limit, .resolve]

        /// Whether the value has any bytes, like a key. All other values are text.
        var hasBytes: Bool { self == .prefix || self == .start || self == .end }

        /// Parses the value of a parameter that is true or false.
        func flag(_ value: String) throws(Problem) -> Bool {
            guard let flag = Bool(value) else { throw .invalid(rawValue, "must be true or false, not \(value)") }
            return flag
        }
    }

    var options = RequestOptions()
    /// When a written value expires.
    var expiry = Expiry.never
    /// What a read does with siblings.
    var resolution = Resolution.none
    /// Whether a write returns the whole object.
    var returnsObject = false
    /// Whether a write has to be atomic, or must not be; `nil` leaves the choice to the node.
    var atomic: Bool?
    /// The amount to add to the value.
    var increment: Int64?
    /// Whether only the node that is asked is concerned.
    var isLocal = false
    /// Whether a stream of events includes the cluster's status.
    var wantsStatus = false
    /// Whether a node counts as ready only if it has a quorum.
    var needsQuorum = false
    /// Whether a local quorum is enough for that.
    var acceptsLocalQuorum: Bool = false
    /// The token at which a listing begins.
    var from: UInt64 = 0
    /// How long the node waits for a change.
    var wait: Duration?
    private var actionName: String?
    /// `nil` for a request for a key, which should not pay for it.
    private var givenListing: ListingParameters?
    private var seen: Set<Name> = []

    init() {}

    /// Parses a query that may only contain parameters in `known`.
    init(query: Substring?, known: [Name], limits: HTTPAPIConfiguration) throws(Problem) {
        guard let query, !query.isEmpty else { return }
        for pair in query.split(separator: "&") {
            let parts = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = PercentEncoding.decodeText(parts[0]) else {
                throw .invalid(String(parts[0]), "must be percent-encoded UTF-8")
            }
            guard let parameter = Name(rawValue: name), known.contains(parameter) else {
                throw .unknown(name, known: known.map(\.rawValue))
            }
            if parameter.hasBytes, parts.count == 2 {
                try set(parameter, to: String(parts[1]), limits: limits)
                continue
            }
            guard parts.count == 2, let value = PercentEncoding.decodeText(parts[1]) else {
                throw .invalid(name, "needs a percent-encoded value")
            }
            try set(parameter, to: value, limits: limits)
        }
    }

    /// Parses and sets one parameter. The value of one that ``Name/hasBytes`` is still percent-encoded.
    mutating func set(_ name: Name, to value: String, limits: HTTPAPIConfiguration) throws(Problem) {
        guard seen.insert(name).inserted else { throw .invalid(name.rawValue, "given twice") }
        switch name {
        case .r: options.read = try level(name, value)
        case .w: options.write = try level(name, value)
        case .pr: options.primaryRead = try quorum(name, value)
        case .pw: options.primaryWrite = try quorum(name, value)
        case .dw: options.durableWrite = try quorum(name, value)
        case .timeout:
            options.timeout = try duration(name, value, unit: "ms", limit: .milliseconds(limits.timeoutLimit))
                .nanoseconds
        case .sloppy: options.sloppy = try name.flag(value)
        case .atomic: atomic = try name.flag(value)
        case .increment:
            guard let amount = Int64(value) else {
                throw .invalid(name.rawValue, "must be a whole number of 64 bits, such as 1 or -5, not \(value)")
            }
            increment = amount
        case .local: isLocal = try name.flag(value)
        case .status: wantsStatus = try name.flag(value)
        case .quorum where value == "local": (needsQuorum, acceptsLocalQuorum) = (true, true)
        case .quorum: needsQuorum = try name.flag(value)
        case .action: actionName = value
        case .from:
            guard let token = UInt64(value) else { throw .invalid(name.rawValue, "must be a token, not \(value)") }
            from = token
        case .prefix, .after, .limit, .order, .start, .end, .reverse, .values, .changes, .cursor:
            var listing: ListingParameters = self.listing
            try listing.set(name, to: value)
            givenListing = listing
        case .wait:
            wait = try duration(name, value, unit: "s", from: .zero, limit: ChangesRequest.waitLimit)
        case .ttl where seen.contains(.expires), .expires where seen.contains(.ttl):
            throw .invalid("expires", "cannot be combined with ttl")
        case .expires:
            expiry = .at(milliseconds: try futureTime(name, value, now: limits.wallClock(), seconds: limits.ttlLimit))
        case .resolve:
            guard value == "latest" else { throw .invalid(name.rawValue, "must be latest, not \(value)") }
            resolution = .latest
        case .ttl:
            let time = try duration(name, value, unit: "s", limit: .seconds(limits.ttlLimit))
            expiry = .after(milliseconds: UInt64(time.nanoseconds / 1_000_000))
        case .returned:
            guard value == "body" else { throw .invalid(name.rawValue, "must be body, not \(value)") }
            returnsObject = true
        }
    }

    /// The parameters that select keys.
    var listing: ListingParameters { givenListing ?? ListingParameters() }

    var pageStyle: PageStyle { PageStyle(resolution: resolution, note: listing.note) }

    /// Returns the action, or `standard` if none was given.
    func action<Action: RawRepresentable<String> & CaseIterable>(or standard: Action?) throws(Problem) -> Action {
        if let action = actionName.map(Action.init(rawValue:)) ?? standard { return action }
        throw .invalid("action", "must be one of \(Action.allCases.map(\.rawValue).joined(separator: ", "))")
    }

    private func level(_ name: Name, _ value: String) throws(Problem) -> QuorumSize {
        guard let level = QuorumSize(value) else {
            throw .invalid(
                name.rawValue,
                "must be a number from 1 to \(QuorumSize.limit), quorum, local, all or one, not \(value)")
        }
        return level
    }

    private func quorum(_ name: Name, _ value: String) throws(Problem) -> QuorumSize {
        guard QuorumSize(value) != .local else {
            throw .invalid(
                name.rawValue,
                "cannot be local: give \(name == .pr ? "r" : "w")=local, and it counts the owners in this node's zone")
        }
        guard let size = QuorumSize(value) else {
            throw .invalid(
                name.rawValue, "must be a number from 1 to \(QuorumSize.limit), quorum, all or one, not \(value)")
        }
        return size
    }

    /// Parses a duration such as `500ms` or `5s`. `unit` is that of a number without one.
    private func duration(
        _ name: Name, _ value: String, unit: String, from least: Duration = .milliseconds(1), limit: Duration
    ) throws(Problem) -> Duration {
        guard let time = DurationText.duration(value, standardUnit: unit), time >= least, time <= limit else {
            throw .invalid(
                name.rawValue,
                "must be from \(DurationText.describe(least)) to \(DurationText.describe(limit)), "
                    + "as a whole number with ms, s, m, h or d (without a unit: \(unit)), not \(value)")
        }
        return time
    }

    /// Parses a time. One that has passed is rejected, so that a client with a wrong clock does not delete a value.
    private func futureTime(_ name: Name, _ value: String, now: UInt64, seconds limit: Int) throws(Problem) -> UInt64 {
        guard let time = Timestamp.milliseconds(rfc3339: value) else {
            throw .invalid(name.rawValue, "must be a time in UTC such as 2030-01-31T18:00:00.000Z, not \(value)")
        }
        guard time > now else {
            throw .invalid(
                name.rawValue, "\(value) has passed: the cluster's time is \(Timestamp(milliseconds: now).rfc3339)")
        }
        guard Int((time - now) / 1000) <= limit else {
            throw .invalid(name.rawValue, "must be at most \(limit) seconds after the cluster's time, not \(value)")
        }
        return time
    }
}

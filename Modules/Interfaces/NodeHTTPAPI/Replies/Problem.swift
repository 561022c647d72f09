import Causality
import ClusterMessages
import Coordinator
import NIOHTTP1
import NodeGate
import StateMachines

/// An error response in the format of RFC 9457.
struct Problem: Error, Equatable {
    /// The status of the response.
    var status: HTTPResponseStatus
    /// The kind of problem, for programs to compare: `type` is `urn:toystore:` and this.
    var kind: String
    /// What happened, in a sentence.
    var detail: String
    /// How many replicas are needed, and how many can be reached or have answered.
    var quorum: (required: Int, available: Int)?
    /// The members that did not take part.
    var missing: [MissingMember] = []
    /// The limit that was exceeded, in its own unit.
    var limit: Int?
    /// Whether a write may have taken effect; `nil` for a read.
    var outcome: RequestFailure.Outcome?
    /// The query parameter, header or JSON key that is wrong, or whose condition does not hold.
    var parameter: String?
    /// When to retry, in milliseconds.
    var retryAfterMilliseconds: Int?
    /// The plan that was refused, or the new one after the membership has changed.
    var plan: ChangePlan?
    /// The methods that the path accepts, for a 405.
    var allowed: [HTTPMethod] = []
    /// The ways in which the client can log in, for a 401.
    var challenges: [String] = []
    /// Whether a condition counts as checked atomically, if it has failed before the node was asked.
    var isAtomic: Bool?

    init(_ status: HTTPResponseStatus, _ kind: String, _ detail: String) {
        self.status = status
        self.kind = kind
        self.detail = detail
    }

    static func == (left: Problem, right: Problem) -> Bool {
        left.status == right.status && left.kind == right.kind && left.detail == right.detail
            && left.quorum?.required == right.quorum?.required && left.quorum?.available == right.quorum?.available
            && left.missing == right.missing && left.limit == right.limit && left.outcome == right.outcome
            && left.parameter == right.parameter && left.retryAfterMilliseconds == right.retryAfterMilliseconds
            && left.allowed == right.allowed && left.challenges == right.challenges
            && left.plan == right.plan && left.isAtomic == right.isAtomic
    }

    /// Returns the same problem; if the request was a write, it says that nothing was written.
    func notApplied(_ isWrite: Bool = true) -> Problem {
        var problem = self
        problem.outcome = isWrite ? .notApplied : nil
        return problem
    }
}

extension Problem {
    /// A parameter, header or key of the request has an invalid value.
    static func invalid(_ parameter: String, _ detail: String) -> Problem {
        var problem = Problem(.badRequest, "invalid-parameter", "\(parameter): \(detail)")
        problem.parameter = parameter
        return problem
    }

    /// The request has an unknown parameter or key.
    static func unknown(_ parameter: String, known: [String]) -> Problem {
        let accepted = known.isEmpty ? "none" : known.joined(separator: ", ")
        var problem = Problem(
            .badRequest, "unknown-parameter", "unknown parameter \(parameter); this request accepts \(accepted)")
        problem.parameter = parameter
        return problem
    }

    /// Something exceeds a limit.
    static func tooLarge(_ what: String, limit: Int, unit: String = "bytes") -> Problem {
        var problem = Problem(.payloadTooLarge, "too-large", "\(what) is over the limit of \(limit) \(unit)")
        problem.limit = limit
        return problem
    }

    static let headersTooLarge = Problem(
        .requestHeaderFieldsTooLarge, "headers-too-large", "the request's header fields are over the limit")

    static let noSuchRoute = Problem(
        .notFound, "no-such-route", "there is nothing at this path; GET /openapi.json describes the API")

    static let noValue = Problem(.notFound, "not-found", "the key has no value")

    static let hasValue = unmet("If-None-Match", "the key has a value already")
    static let lacksValue = unmet("If-Match", "the key has no value")
    static let hasChanged = unmet("If-Match", "the key has changed since it had this ETag; read it again")
    static let foreignTag = unmet("If-Match", "the tag is not an ETag of this key")

    /// The condition in a header does not hold.
    private static func unmet(_ header: String, _ detail: String) -> Problem {
        var problem = Problem(.preconditionFailed, "precondition-failed", "\(header): \(detail)")
        problem.parameter = header
        return problem
    }

    static func methodNotAllowed(_ allowed: [HTTPMethod]) -> Problem {
        let names = allowed.map(\.rawValue).joined(separator: ", ")
        var problem = Problem(.methodNotAllowed, "method-not-allowed", "this path accepts only \(names)")
        problem.allowed = allowed
        return problem
    }

    /// The problem with a POST to a key that is not an increment.
    static var postWithoutIncrement: Problem {
        var problem = Problem(
            .methodNotAllowed, "method-not-allowed",
            "write a value with PUT; a POST needs an amount, as in ?increment=1")
        problem.allowed = [.GET, .HEAD, .PUT, .DELETE]
        return problem
    }
}

extension Problem {
    /// Creates the problem for a failed write. If its condition does not hold, it says which.
    init(_ failure: RequestFailure, of put: PutRequest) {
        self.init(failure, isWrite: true)
        guard failure == .preconditionFailed else { return }
        switch put.precondition {
        case .absent: self = Problem.hasValue.notApplied()
        case .present: self = Problem.lacksValue.notApplied()
        case .unchanged: self = Problem.hasChanged.notApplied()
        case .none: break
        }
    }

    /// Creates the problem for an operation that has not passed the gate.
    init(_ refusal: GateRefusal, isWrite: Bool) {
        self =
            refusal == .standby
            ? Problem(.serviceUnavailable, "not-ready", GateRefusal.standbyReason).notApplied(isWrite)
            : Problem(refusal.failure, isWrite: isWrite)
    }

    /// Creates the problem for a client that is not let in.
    init(_ refusal: LoginRefusal) {
        switch refusal {
        case .plaintext: self.init(.forbidden, "tls-required", "\(refusal): use https://")
        case .missing: self.init(.unauthorized, "unauthorized", "\(refusal): send Authorization: Bearer TOKEN")
        case .unknown, .otherName, .revoked, .expired: self.init(.unauthorized, "unauthorized", "\(refusal)")
        }
    }

    /// Creates the problem for a failure of the store. Only writes have an outcome.
    init(_ failure: RequestFailure, isWrite: Bool) {
        let detail = failure.description
        switch failure {
        case .unavailable(let required, let available, let missing, _):
            self.init(.serviceUnavailable, "unavailable", detail)
            quorum = (required, available)
            self.missing = missing
        case .timeout(let required, let available, let missing, _):
            self.init(.gatewayTimeout, "timeout", detail)
            quorum = (required, available)
            self.missing = missing
        case .unattainable(let parameter, let required, let replicas):
            self.init(.badRequest, "unattainable", detail)
            quorum = (required, replicas)
            limit = replicas
            self.parameter = "\(parameter)"
        case .busy(let milliseconds):
            self.init(.serviceUnavailable, "busy", detail)
            retryAfterMilliseconds = milliseconds
        case .tooLarge(let limit):
            self.init(.payloadTooLarge, "too-large", detail)
            self.limit = limit
        case .tooManySiblings(let limit):
            self.init(.conflict, "too-many-siblings", detail)
            self.limit = limit
        case .preconditionFailed:
            self.init(.preconditionFailed, "precondition-failed", detail)
        case .timeIsDisputed:
            self.init(.serviceUnavailable, "unavailable", detail)
        case .denied(let reason):
            self.init(.forbidden, "denied", reason)
        case .invalid, .valueIsStructured:
            self.init(.badRequest, "invalid", detail)
        case .storage, .full:
            self.init(.serviceUnavailable, "storage", detail)
        }
        outcome = isWrite ? failure.outcome : nil
    }
}

extension Problem: Encodable {
    private enum Keys: String, CodingKey {
        case type, title, status, detail, required, available, missing, limit, outcome, parameter, plan
        case retryAfterMilliseconds
    }

    private enum MemberKeys: String, CodingKey {
        case name, id
    }

    func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: Keys.self)
        try members.encode("urn:toystore:\(kind)", forKey: .type)
        try members.encode(title, forKey: .title)
        try members.encode(status.number, forKey: .status)
        try members.encode(detail, forKey: .detail)
        try members.encodeIfPresent(quorum?.required, forKey: .required)
        try members.encodeIfPresent(quorum?.available, forKey: .available)
        if !missing.isEmpty {
            var list = members.nestedUnkeyedContainer(forKey: .missing)
            for member in missing {
                var entry = list.nestedContainer(keyedBy: MemberKeys.self)
                try entry.encode(member.name, forKey: .name)
                try entry.encode(member.id.description, forKey: .id)
            }
        }
        try members.encodeIfPresent(limit, forKey: .limit)
        try members.encodeIfPresent(outcome?.word, forKey: .outcome)
        try members.encodeIfPresent(parameter, forKey: .parameter)
        try members.encodeIfPresent(plan, forKey: .plan)
        try members.encodeIfPresent(retryAfterMilliseconds, forKey: .retryAfterMilliseconds)
    }

    /// The title for people. All problems of a kind have the same one, as RFC 9457, section 3.1.3 requires.
    var title: String {
        guard let first = kind.first else { return status.reasonPhrase }
        return first.uppercased() + kind.dropFirst().map { $0 == "-" ? " " : String($0) }.joined()
    }
}

extension RequestFailure.Outcome {
    /// The outcome's name in JSON.
    var word: String {
        switch self {
        case .notApplied: "not-applied"
        case .unknown: "unknown"
        }
    }
}

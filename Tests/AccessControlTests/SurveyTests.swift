import Testing

@testable import AccessControl

@Suite struct SurveyTests {
    private func rotation(_ secrets: [String]?...) -> SecuritySurvey.Rotation {
        SecuritySurvey(secrets: secrets).rotation
    }

    /// Returns why a command is refused, or `nil` if it is not.
    private func refusal(
        of command: SecurityCommand, _ ledger: AccessLedger = AccessLedger(.allowed),
        after survey: SecuritySurvey = SecuritySurvey(secrets: [["s"]])
    ) -> String? {
        do {
            _ = try command.addition(to: ledger, after: survey)
            return nil
        } catch {
            return error.reason
        }
    }

    @Test func `half of the members are not a majority`() {
        #expect(SecuritySurvey(secrets: [["s"], ["s"], nil]).hasMajority)
        #expect(!SecuritySurvey(secrets: [["s"], ["s"], nil, nil]).hasMajority)
    }

    @Test func `the first secret may be dropped only when all members have shown the next`() {
        #expect(rotation(["1"], ["1"], nil) == .none)
        #expect(rotation(["1"], ["1", "2"], ["1"]) == .adding(lacking: ["a", "c"]))
        #expect(rotation(["1", "2"], ["1", "2"], nil) == .adding(lacking: ["c"]))
        #expect(rotation(["1", "2"], ["2"], ["1", "2"]) == .dropping(keeping: ["a", "c"]))
    }

    @Test func `a member that has missed the end of one rotation lacks the secret of the next`() {
        #expect(rotation(["1", "2"], ["2", "3"]) == .adding(lacking: ["a"]))
        #expect(rotation(["2", "3"], ["1", "2"]) == .adding(lacking: ["b"]))
    }

    @Test func `whatever the files are, all members share a secret after the advised drops`() {
        let files = [[1], [2], [1, 2], [2, 1], [1, 3], [2, 3], [1, 2, 3], [1, 3, 2]].map { $0.map(String.init) }
        for three in files.flatMap({ a in files.flatMap { b in files.map { [a, b, $0] } } }) {
            guard case .dropping(let keeping) = SecuritySurvey(secrets: three).rotation else { continue }
            let left = zip(["a", "b", "c"], three).map { Set($1.dropFirst(keeping.contains($0) ? 1 : 0)) }
            #expect(!left[0].intersection(left[1]).isDisjoint(with: left[2]), "\(three)")
        }
    }

    @Test func `force cuts off clients that use plaintext, but never a member`() {
        var security = MemberSecurity(secrets: ["s"])
        security.plaintextUsers = [
            PlaintextUser(host: "web", interface: "http", secondsAgo: 9),
            PlaintextUser(host: "cron", interface: "redis", secondsAgo: 10),
        ]
        let used = SecuritySurvey(members: [SecuritySurvey.Member(name: "a", finding: .secure(security))])
        #expect(refusal(of: .require(isForced: false), after: used) == "web uses http at a in plaintext")
        #expect(refusal(of: .require(isForced: true), after: used) == nil)
        let silent = SecuritySurvey(secrets: [["s"], ["s"], nil])
        #expect(refusal(of: .require(isForced: true), after: silent) == "c does not answer over TLS: down")
        #expect(refusal(of: .require(isForced: false), AccessLedger(.forbidden), after: silent) == nil)
    }

    @Test func `a refusal names at most eight obstacles`() {
        let survey = SecuritySurvey(secrets: [["s"]] + Array(repeating: nil, count: 10))
        let reason = refusal(of: .require(isForced: false), after: survey)
        #expect(reason?.hasSuffix("; i does not answer over TLS: down; and 2 more") == true)
    }

    @Test func `a token can be created again, but not after its revocation, nor under the name of another`() {
        let ledger = AccessLedger(.undecided, tokens: [1], revoking: [2])
        #expect(refusal(of: .create(AccessToken(1)), ledger) == nil)
        #expect(refusal(of: .create(AccessToken(2)), ledger) == "this token was revoked")
        #expect(
            refusal(of: .create(AccessToken(3, name: "token-1")), ledger)?.hasPrefix("there is a token named") == true)
    }

    @Test func `a restore does not change whether plaintext is served`() throws {
        let saved = AccessLedger(.forbidden, tokens: [1], revoking: [2])
        let addition = try SecurityCommand.restore(saved)
            .addition(to: AccessLedger(.allowed), after: SecuritySurvey(secrets: [["s"]]))
        #expect(addition == AccessLedger(.undecided, tokens: [1], revoking: [2]))
    }

    @Test func `the limits refuse further tokens, but never a revocation`() {
        let last = UInt64(AccessLedger.tokenLimit)
        let full = AccessLedger(.undecided, tokens: Array(1...last))
        #expect(refusal(of: .create(AccessToken(last)), AccessLedger(.undecided, tokens: Array(1..<last))) == nil)
        #expect(refusal(of: .create(AccessToken(0)), full)?.hasPrefix("a cluster has at most 1024 tokens") == true)
        #expect(refusal(of: .restore(AccessLedger(.undecided, tokens: [0])), full) != nil)
        let worn = AccessLedger(.undecided, tokens: [0], revoking: Array(1...UInt64(AccessLedger.revocationLimit)))
        #expect(refusal(of: .create(AccessToken(.max)), worn) == nil)
        let over = worn.merging(AccessLedger(.undecided, revoking: [.max - 1]))
        #expect(refusal(of: .create(AccessToken(.max)), over) != nil)
        #expect(refusal(of: .revoke(name: "token-0"), over) == nil)
    }
}

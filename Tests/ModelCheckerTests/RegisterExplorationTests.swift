import Testing

@testable import ModelChecker

/// Searches of small scenarios; larger ones take the release build: `toystore-sim explore-registers`.
@Suite struct RegisterExplorationTests {
    private typealias Operation = RegisterScenario.Operation

    private static func increments(at nodes: RegisterScenario.Node...) -> [Operation] {
        nodes.map { .increment(at: [$0]) }
    }

    private static let chain: [Operation] = [.increment(at: [.a]), .read(at: [.a]), .increment(at: [.b])]

    @Test(arguments: [
        RegisterScenario([.increment(), .increment()], loss: .removed),
        RegisterScenario(chain),
        RegisterScenario(increments(at: .a, .b), hasStrictRead: true),
        RegisterScenario(increments(at: .a, .b), change: .shrink, repairs: 1),
        RegisterScenario(increments(at: .b, .c), loss: .restored),
        RegisterScenario([.increment()], hasStrictRead: true, loss: .restored),
        RegisterScenario(increments(at: .a), hasStrictRead: true, change: .join, loss: .removed),
    ])
    func `no order of the steps loses a chosen vote, or shows one that is never chosen`(scenario: RegisterScenario) {
        let result = RegisterExploration.run(scenario)
        #expect(result.counterexample == nil)
        #expect(result.hasAppliedAll && !result.isTruncated && result.states > 500)
    }

    /// Each with a step that its shortest counterexample needs.
    @Test(arguments: [
        (RegisterScenario(increments(at: .b, .a), change: .join, without: [.promiseIsCopied]), "D pulls"),
        (RegisterScenario(increments(at: .a, .d), change: .join, without: [.quorumIsJoint]), "owners ABD"),
        (RegisterScenario(increments(at: .a, .b), change: .shrink, without: [.roundHasOneView]), "owners AB,"),
        (RegisterScenario(chain, without: [.readIsVoted]), "second round of operation 1"),
        (RegisterScenario(increments(at: .a, .b), hasStrictRead: true, without: [.readNeedsVoters]), "strict read"),
        (RegisterScenario(increments(at: .b, .c), loss: .restored, without: [.startCatchesUp]), "A is restored"),
        (
            RegisterScenario(
                increments(at: .a), hasStrictRead: true, loss: .restored, without: [.deferredRegisterIsFirst]),
            "A is restored"
        ),
        (
            RegisterScenario(
                increments(at: .d), hasStrictRead: true, change: .join, loss: .restored, without: [.viewHasBootIDs]),
            "A catches up"
        ),
        (
            RegisterScenario(
                increments(at: .a), hasStrictRead: true, change: .join, loss: .removed,
                without: [.holderKnowsPuller, .pullHasOneView]),
            "C pulls from B"
        ),
        (
            RegisterScenario(
                increments(at: .b), hasStrictRead: true, change: .join, loss: .wiped, without: [.readAsksNewOwners]),
            "E answers"
        ),
        (
            RegisterScenario(
                increments(at: .a), hasStrictRead: true, change: .join, loss: .wiped, victim: .c,
                without: [.pullHasOneView]),
            "E claims"
        ),
        (
            RegisterScenario(
                increments(at: .a), hasStrictRead: true, change: .join, loss: .restored, victim: .c,
                without: [.rollbackKeepsVotes]),
            "C finds the rollback"
        ),
        (
            RegisterScenario(
                increments(at: .c), hasStrictRead: true, change: .join, loss: .restored, victim: .d,
                without: [.roundEndsBeforePull]),
            "D is restored"
        ),
    ])
    func `the search fails without any one rule`(scenario: RegisterScenario, step: String) throws {
        let counterexample = try #require(RegisterExploration.run(scenario).counterexample)
        #expect(counterexample.contains(step), "\(counterexample)")
    }

    @Test func `a search ends at its limit`() {
        let result = RegisterExploration.run(RegisterScenario([.increment(), .increment()]), stateLimit: 10)
        #expect(result.isTruncated && result.states < 30)
    }

    @Test func `a state has no padding, which its hash would read`() {
        #expect(MemoryLayout<RegisterState>.size == 36)
    }
}

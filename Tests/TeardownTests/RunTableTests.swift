import Histories
import Testing

@testable import Teardown

/// The workloads on tables read replies as they are meant, and name the rule that a bad history breaks.
@Suite struct RunTableTests {
    private let refusal = #"{"__type": "a#ServiceUnavailable"}"#
    private let doubt = #"{"__type": "a#InternalServerError", "message": "The request may have been applied: x"}"#

    private func call(_ action: RedisCall.Action, _ replies: String..., number: Int = 0) -> RedisCall {
        var call = RedisCall(action: action, number: number, outcome: .notApplied)
        for json in replies { call.note(status: json.contains("__type") ? 500 : 200, json: json) }
        return call
    }

    private func item(_ number: Int, at sort: Int = 0) -> String {
        #"{"s": {"N": "\#(sort)"}, "n": {"N": "\#(number)"}}"#
    }

    /// Returns the broken rule, other than the one that so short a history always breaks.
    private func rule(_ workload: RedisWorkload, _ calls: [RedisCall]) -> Invariant? {
        var judge = RedisJudge([workload])
        for var call in calls {
            call.database = workload.databases.lowerBound
            if let violation = judge.add(call, at: 0) { return violation.invariant }
        }
        return judge.check(faultsEnded: 0).flatMap { $0.invariant == .goodput ? nil : $0.invariant }
    }

    @Test func `an increment that was lost, repeated or refused is found`() {
        func broken(_ sums: [Int], failing: [String] = [], final: Int) -> Invariant? {
            let replies = sums.map { #"{"Attributes": \#(item($0))}"# } + failing
            let read = call(.readCounter, #"{"Item": \#(item(final))}"#)
            return rule(.tableCounter, replies.map { call(.increment, $0) } + [read])
        }
        #expect(broken([2, 1], failing: [doubt, refusal], final: 2) == nil)
        #expect(broken([1, 3], failing: [doubt], final: 3) == nil)
        #expect(broken([1, 1], final: 2) == .incrementsApplyOnce)
        #expect(broken([0, 1], final: 1) == .incrementsApplyOnce)
        #expect(broken([1, 3], failing: [doubt], final: 2) == .incrementsApplyOnce)
        #expect(broken([1, 3], failing: [refusal], final: 3) == .incrementsApplyOnce)
        #expect(broken([1], failing: [doubt], final: 3) == .incrementsApplyOnce)
    }

    @Test func `a transfer that was lost, repeated or seen in part is found`() {
        func broken(count: Int, seeing: (Int) -> Int = { $0 }) -> Invariant? {
            let balances = AccountTransfer.balances(after: count == 0 ? [] : [7]).map(seeing)
            let accounts = balances.map { $0 == 0 ? "{}" : #"{"Item": \#(item($0))}"# }.joined(separator: ",")
            let calls = [
                call(.transferByTransaction, doubt, "{}", number: 7),
                call(.readJournal, #"{"Items": [\#(count == 0 ? "" : item(count, at: 7))]}"#),
                call(.readAccounts, #"{"Responses": [\#(accounts)]}"#),
            ]
            return rule(.tableTransfers, calls)
        }
        #expect(broken(count: 1) == nil)
        #expect(broken(count: 0) == .transfersApplyOnce)
        #expect(broken(count: 2) == .transfersApplyOnce)
        #expect(broken(count: 1) { max($0, 0) } == .sumIsKept)
    }

    @Test func `a call is refused only if all of its requests are`() {
        #expect(call(.increment, refusal, refusal).outcome == .notApplied)
        #expect(call(.increment, doubt, refusal).outcome == .unknown)
        #expect(call(.increment, refusal, doubt).outcome == .unknown)
    }

    @Test(arguments: [
        "", "{}", #"{"Responses": [{}]}"#, #"{"__type": "a#ResourceNotFoundException"}"#,
        #"{"__type": "a#InternalServerError", "message": "Stored data is damaged"}"#,
        #"{"__type": "a#TransactionCanceledException", "CancellationReasons": [{"Code": "ValidationError"}]}"#,
    ])
    func `a reply that a correct call cannot get is found`(json: String) {
        #expect(rule(.tableTransfers, [call(.readAccounts, doubt, json)]) == .failuresAreTyped)
    }

    @Test func `a journal continues by index in a list, and by transfer in a table`() {
        let values = Array(1000..<1200)
        #expect(RedisCall(action: .readJournal, database: 3, values: values).nextPage?.number == 200)
        #expect(RedisCall(action: .readJournal, database: 16, values: values).nextPage?.number == 1200)
        #expect(RedisCall(action: .readJournal, database: 16, values: [1]).nextPage == nil)
    }
}

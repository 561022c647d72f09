import Causality
import StateMachines
import Testing

@testable import ReplicaSync

@Suite struct RevalidationTests {
    private let scanned = StorageAnswer.scanned([entries[0]], next: nil)

    /// Returns a revalidation in a cluster of generation 20 that has found a copy, and has surveyed the other holders.
    private func revalidation(from stored: UInt64 = 10, _ surveys: StoreSurvey?...) -> Revalidation {
        var revalidation = Revalidation(
            from: ReapGeneration(stored), to: ReapGeneration(20), configuration: ReapConfiguration())
        _ = revalidation.handle(.done, under: view)
        _ = revalidation.handle(scanned, under: view)
        _ = revalidation.handle(zip(nodes[1...], surveys).map { ($0, $1.map(CopyReport.surveyed)) })
        _ = revalidation.handle(scanned, under: view)
        return revalidation
    }

    @Test func `only a sound holder with the cluster's generation is a witness`() {
        for other in [nil, survey(18), survey(20, .suspended), survey(20, .incomplete)] {
            #expect(revalidation(other, survey(19)).step == .ask(.missing([entries[0]]), nodes[2]))
        }
    }

    @Test func `without a witness, it waits for holders that are down or have a later state`() {
        for other in [nil, survey(11), survey(20, .suspended)] {
            let waiting = revalidation(other, survey(10))
            #expect(waiting.step == .survey && waiting.awaited == [nodes[1]])
        }
        #expect(revalidation(survey(9), survey(10, .suspended)).uncheckedPartitions == 1)
    }

    @Test func `a damaged holder vouches for a restored store, but not for another damaged one`() {
        let damaged = survey(20, .incomplete)
        #expect(revalidation(damaged, damaged).step == .ask(.missing([entries[0]]), nodes[1]))
        #expect(revalidation(from: 20, damaged, damaged).uncheckedPartitions == 1)
    }

    @Test func `a copy stays if any witness has it`() {
        var revalidation = revalidation(survey(20), survey(20))
        _ = revalidation.handle([(nodes[1], .missing([0]))])
        _ = revalidation.handle([(nodes[2], .missing([]))])
        #expect(revalidation.step == .store(.enter(ReapGeneration(20))))
    }

    @Test func `any other copy is replaced by what all witnesses have`() {
        var revalidation = revalidation(survey(20), survey(20))
        let objects = ["a", "b"].map {
            TransferEntry(key: ByteBuffer(string: $0), object: Object(), generation: ReapGeneration(20))
        }
        for node in nodes[1...2] { _ = revalidation.handle([(node, .missing([0]))]) }
        for (node, object) in zip(nodes[1...], objects) {
            _ = revalidation.handle([(node, .loaded([object], count: 1))])
        }
        #expect(revalidation.step == .store(.replace([entries[0]], by: objects)))
        _ = revalidation.handle(.failed, under: view)
        #expect(revalidation.isStoreFailing && revalidation.step == .survey)
    }
}

import Ring
import Testing

@testable import ReplicaSync

@Suite struct ObjectExchangeTests {
    @Test func `with another site, what has arrived meanwhile is not fetched, and what fails to arrive remains`() {
        let entries = (1...3).map { OfferRequest.Entry(token: $0, hash: 7) }
        var exchange = ObjectExchange(
            Difference(onlyLocal: [], onlyRemote: entries), in: TokenSpace(partitionCount: 16), seed: 1,
            checksFirst: true)
        guard case .checkLocal(let asked) = exchange.step else {
            Issue.record("the first step is \(exchange.step)")
            return
        }
        exchange.handle(.report(.missing([1])))
        #expect(exchange.step == .fetch([asked[1]]))
        exchange.handle(nil)
        #expect(exchange.step == .done && exchange.remaining == [asked[1].token])
    }
}

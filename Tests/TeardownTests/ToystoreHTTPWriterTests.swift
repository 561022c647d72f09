import Causality
import Coordinator
import NIOHTTP1
import StateMachines
import Testing

@testable import Teardown

@Suite struct ToystoreHTTPWriterTests {
    private static let key = ByteBuffer(string: "register-0")
    private static let actor = ActorID(node: NodeID(high: 1, low: 2), epoch: 3)

    private static func context(_ counters: UInt64...) -> CausalContext {
        CausalContext(counters.map { Dot(actor: actor, counter: $0) })
    }

    private static func put(_ seeing: WriteContext = .everythingHere, expiry: Expiry = .never) -> PutRequest {
        PutRequest(key: key, content: .value(ByteBuffer(), contentType: "text/plain"), seeing: seeing, expiry: expiry)
    }

    /// The response to a write that was applied, with this context.
    private static func response(_ context: CausalContext?, to put: PutRequest) -> SystemResponse {
        var head = HTTPResponseHead(version: .http1_1, status: .noContent)
        if let context {
            head.headers.add(name: "X-Toystore-Context", value: ContextToken(context, key: key).text)
        }
        return ToystoreHTTPWriter.response(head, ByteBuffer(), to: put)
    }

    @Test func `the dot of a write is what its response adds to the context that was sent`() {
        let cases: [(WriteContext, CausalContext, UInt64)] = [
            (.everythingHere, Self.context(7), 7),
            (.everythingHere, Self.context(1), 1),
            (.seen(Self.context(1, 2)), Self.context(1, 2, 3), 3),
            (.seen(Self.context(1, 2)), Self.context(1, 2, 5), 5),
            // The new dot closes a gap.
            (.seen(Self.context(1, 3, 4)), Self.context(1, 2, 3, 4), 2),
        ]
        for (seeing, returned, counter) in cases {
            let expected = SystemResponse.written(dot: Dot(actor: Self.actor, counter: counter), object: nil)
            #expect(Self.response(returned, to: Self.put(seeing)) == expected)
        }
    }

    @Test func `a response without a new dot is reported`() {
        for context in [nil, Self.context(1)] {
            guard case .failed(.invalid) = Self.response(context, to: Self.put(.seen(Self.context(1))))
            else {
                Issue.record("\(String(describing: context)) was accepted")
                return
            }
        }
    }

    @Test func `a problem becomes the failure that the node had`() {
        func failure(_ members: String) -> SystemResponse {
            let head = HTTPResponseHead(version: .http1_1, status: .serviceUnavailable)
            let body = ByteBuffer(string: "{\"type\":\"urn:toystore:\(members),\"detail\":\"why\"}")
            return ToystoreHTTPWriter.response(head, body, to: Self.put())
        }
        #expect(
            failure("unavailable\",\"required\":2,\"available\":1,\"outcome\":\"not-applied\"")
                == .failed(.unavailable(required: 2, available: 1, missing: [], outcome: .notApplied)))
        #expect(
            failure("timeout\",\"required\":2,\"available\":1,\"outcome\":\"unknown\"")
                == .failed(.timeout(required: 2, available: 1, outcome: .unknown)))
        #expect(failure("storage\",\"outcome\":\"unknown\"") == .failed(.storage("why", outcome: .unknown)))
        #expect(failure("unknown-parameter\"") == .failed(.invalid("urn:toystore:unknown-parameter: why")))
    }

    @Test func `only what HTTP can express is sent over HTTP`() {
        #expect(ToystoreHTTPWriter.supports(Self.put(expiry: .after(milliseconds: 2000))))
        #expect(!ToystoreHTTPWriter.supports(Self.put(expiry: .after(milliseconds: 1500))))
        var put = Self.put()
        put.returnsObject = true
        #expect(!ToystoreHTTPWriter.supports(put))
        (put.returnsObject, put.seeing, put.precondition) = (false, .everythingHere, .unchanged(since: CausalContext()))
        #expect(!ToystoreHTTPWriter.supports(put))
    }
}

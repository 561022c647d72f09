import Causality
import ClusterMessages
import Coordinator
import RedisCommands
import StateMachines

@testable import NodeHTTPAPI
@testable import NodeRedisAPI
@testable import Ring

// What clients receive, and later send back.
extension FuzzTarget {
    /// Causal contexts, as bytes and as the text of a token.
    static func contexts() -> FuzzTarget {
        let key: ByteBuffer = ByteBuffer(string: "key")
        let samples: [CausalContext] = MessageGenerator.samples { $0.object().context }
        let tokens: [ContextToken] = samples.map { ContextToken($0, key: key) }
        return FuzzTarget(oneOf: [
            FuzzTarget(
                samples, isUnique: true, decode: { try CausalContext(decoding: &$0) }, encode: { $0.encode(into: &$1) }
            ) { context in
                var merged: CausalContext = samples[1]
                merged.merge(context)
                require(merged.descends(from: context) && merged.descends(from: samples[1]), "a merge has lost a dot")
            },
            FuzzTarget(
                tokens, isUnique: true, decode: { try ContextToken(decoding: &$0, key: key) },
                encode: { $0.encode(into: &$1) }),
            FuzzTarget(texts: tokens.map(\.text)) { text in
                guard let token = try? ContextToken(text: text, key: key) else { return }
                require(token.text == text, "\(token) has two texts")
            },
        ])
    }

    /// The cursors and patterns of listings in each interface, and the tokens of membership plans.
    static func cursors() -> FuzzTarget {
        let key: ByteBuffer = ByteBuffer(string: "users/17/cart")
        let page: KeyPage = KeyPage(keys: [key], next: 1 << 40)
        return FuzzTarget(oneOf: [
            message([ClusterRequest.list(ListRequest(prefix: key, cursor: 1 << 40))]),
            message([ListResponse.success(page), .failure(.preconditionFailed)]),
            FuzzTarget(texts: ["after=18446744073709551615&limit=1000&prefix=a%2Fb&r=quorum"]) { query in
                let parameters: QueryParameters? = try? QueryParameters(
                    query: query[...], known: QueryParameters.Name.listing, limits: httpLimits)
                guard let request = try? parameters?.listing.listRequest(options: RequestOptions()) else { return }
                require((try? ClusterRequest.list(request).comesBack()) == true, "\(request) cannot be forwarded")
            },
            FuzzTarget(texts: ["9007199254740991 MATCH u*/[0-9]?/[^a]\\a* COUNT 10 TYPE hash", "-1"]) { text in
                let arguments: [ByteBuffer] = "SCAN \(text)".utf8.split(separator: 32).map { ByteBuffer(tightly: $0) }
                guard arguments.count > 1,
                    let scan = try? Scan(arguments, of: Listing(of: .zero, options: RequestOptions())),
                    case .query(.list(let listing, let next)) = scan.command()
                else { return }
                _ = next(.success(listing.select(from: page)))
            },
            FuzzTarget(texts: [PlanToken(changes: [.stay(NodeID(high: 1, low: 2))], basis: 7).text]) { text in
                guard let token = try? PlanToken(text: text) else { return }
                require((try? PlanToken(text: token.text)) == token, "\(token) does not survive encoding")
            },
        ])
    }
}

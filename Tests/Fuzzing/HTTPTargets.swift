import Causality
import ClusterMessages
import Coordinator
import FoundationEssentials
import NIOHTTP1
import RequestTracing
import StateMachines

@testable import HTTPServing
@testable import NodeHTTPAPI

extension FuzzTarget {
    static let httpLimits: HTTPAPIConfiguration = {
        var limits: HTTPAPIConfiguration = HTTPAPIConfiguration()
        limits.wallClock = { 1_800_000_000_000 }
        return limits
    }()

    private static let object: Object =
        MessageGenerator.samples { $0.object() }.first { $0.siblings.count > 1 } ?? Object()
    private static let token: String = ContextToken(object.context, key: ByteBuffer(string: "cart")).text

    /// Paths, queries and header fields. SwiftNIO splits a request into these, so an input has a simpler syntax: a line
    /// each for the method and the target, and then a line for each field.
    static func http() -> FuzzTarget {
        let heads: [String] = [
            "GET\n/v1/kv/cart?r=quorum&pr=1&timeout=2s&sloppy=false&resolve=latest\nif-none-match:W/\"\(token)\", \"b\"",
            "GET\n/v1/kv/cart\naccept:application/json;q=0.9, multipart/*;q=0.1, */*\nif-match:*",
            "PUT\n/v1/kv/cart?w=all&pw=one&dw=2&ttl=1h&return=body\nx-toystore-context:\(token)\ncontent-length:3",
            "PUT\n/v1/kv/a%2Fb?expires=2030-01-31T18:00:00.000Z&atomic=true\nif-none-match:*\ncontent-type:text/plain",
            "PUT\n/v1/kv/a\ntransfer-encoding:chunked\nexpect:100-continue\ncontent-encoding:identity\ncontent-range:1",
            "DELETE\n/v1/kv/cart\nif-match:\"\(token)\"\ntraceparent:\(traceParent)\ntracestate:a=b",
            "POST\n/v1/kv/count?increment=-5\nconnection:keep-alive, upgrade\nupgrade:h2c",
            "POST\n/v1/kv:batch\ncontent-type:application/json; charset=utf-8\norigin:https://example.org:443",
            "GET\nhttp://[::1]:7401/v1/keys?prefix=a+b&after=7&limit=10\naccept:application/x-ndjson",
            "POST\n/v1/repair?action=compare&local=true", "GET\n/v1/quarantine?from=7", "GET\n/v1/quarantine/cart",
            "GET\n/metrics\naccept:application/openmetrics-text", "GET\n/readyz?quorum=true",
            "GET\n/v1/events?status=true", "HEAD\n/v1/locate/cart", "GET\n/v1/explain/cart", "GET\n/",
            "OPTIONS\n/v1/cluster/plan\norigin:http://example.org\naccess-control-request-method:POST",
        ]
        let access: HTTPAccess = HTTPAccess(hosts: ["example.org"], origins: ["https://example.org"]) { _ in }
        return FuzzTarget(texts: heads.map { $0 + "\nhost:127.0.0.1:7401" }) { text in
            let lines: [Substring.UTF8View] = text[...].utf8.split(separator: UInt8(ascii: "\n"))
            guard lines.count >= 2 else { return }
            var request: HTTPRequestHead = HTTPRequestHead(
                version: .http1_1, method: HTTPMethod(rawValue: String(Substring(lines[0]))),
                uri: String(Substring(lines[1])))
            for line in lines.dropFirst(2) {
                let name: Substring.UTF8View = line.prefix { $0 != UInt8(ascii: ":") }
                // SwiftNIO rejects other names.
                guard name.allSatisfy({ $0 < 0x80 }) else { return }
                request.headers.add(
                    name: String(Substring(name)), value: String(Substring(line.dropFirst(name.count + 1))))
            }
            interpret(HTTPHead(request), access)
        }
    }

    private static func interpret(_ http: HTTPHead, _ access: HTTPAccess) {
        let head: RequestHead = RequestHead(http)
        _ = (http.isKeptAlive, http.offer, http.mayHaveLongBody(limit: 1024))
        _ = (try? http.check(), try? http.bodyLength(limit: 1024), try? access.check(head, isOpen: false))
        _ = head.traceParent.flatMap { TraceCarrier(traceParent: $0, traceState: head.traceState) }
        do throws(Problem) {
            if head.method == .OPTIONS { _ = try Reply(optionsFor: head) }
            switch try ParsedRequest(head, limits: httpLimits) {
            case .get(let get, let presentation):
                _ = presentation.ifMatch?.match(object, key: get.key, values: (1, 1))
                _ = presentation.ifNoneMatch?.match(object, key: get.key, values: (1, 1))
                checkForwarding(of: .get(get))
            case .put(let write, _): checkForwarding(of: .put(write.put))
            default: break
            }
        } catch {
            _ = encoded(Reply(error).writeHead)
        }
    }

    /// Checks that another node can decode a request that this one has accepted.
    private static func checkForwarding(of request: KeyRequest) {
        require((try? KeyRequest.decoded(encoded(request.encode))) != nil, "\(request) cannot be forwarded")
    }

    /// The JSON of batches, and of membership changes.
    static func httpBodies() -> FuzzTarget {
        let batches: [String] = [
            #"[{"op":"get","key":"caf\u00e9 \ud83d\ude00\n","r":2,"resolve":"latest"}, {"op":"delete","keyBase64":"/w=="}]"#,
            #"[{"op":"put","key":"cart","value":"bWlsaw==","contentType":"text/plain","context":"\#(token)","ttl":60}]"#,
            #"[{"op":"put","key":"cart","value":"","ifMatch":"\"\#(token)\"","expires":"2030-01-31T18:00:00.000Z"}]"#,
            #"[{"op":"increment","key":"n","increment":-1,"sloppy":false,"timeout":"5s"},[1.5e3,null,{"a":true}]]"#,
        ]
        let plans: [String] = [
            #"{"changes":[{"leave":"a"},{"replace":"c","with":"d"},{"weight":2,"of":"e"},{"zone":"z","of":"f"}]}"#
        ]
        return FuzzTarget(oneOf: [
            FuzzTarget(seeds: batches.map { ByteBuffer(string: $0) }) { body in
                for operation in (try? BatchReader.operations(in: body, limit: 16)) ?? [] {
                    switch try? operation.parse(limits: httpLimits, valueByteLimit: 1024) {
                    case .get(let get, _): checkForwarding(of: .get(get))
                    case .write(let write): checkForwarding(of: .put(write.put))
                    case nil: break
                    }
                }
            },
            FuzzTarget(seeds: plans.map { ByteBuffer(string: $0) }) { body in
                _ = try? JSONDecoder().decode(PlanRequest.self, from: Data(body.readableBytesView))
            },
        ])
    }
}

import ClusterMessages
import FoundationEssentials
import NIOHTTP1
import NodeControl
import StateMachines
import Testing

@testable import HTTPServing
@testable import NodeHTTPAPI

@Suite("Status")
struct StatusTests {
    @Test("Cluster, ring and location have the keys that programs rely on")
    func documents() async throws {
        try await TestServer.run { server in
            let cluster = try await server.ask("GET", "/v1/cluster")
            #expect(cluster.status == 200)
            #expect(cluster["Content-Type"] == "application/json")
            #expect(
                cluster.text == """
                    {"cluster":"toys","epoch":7,"members":[{"address":"127.0.0.1:7400","answered":true,"bytes":42,"hintsPending":1,\
                    "http":"127.0.0.1:7401","id":"01","keys":3,"name":"a","partitionsHeld":8,"partitionsOwned":8,\
                    "reachable":true,"state":"up","version":"1.0","weight":100,"zone":"z"}],"partitions":8,"replicas":3,\
                    "self":"01","transfers":[{"bytes":1,"bytesTotal":4,"etaSeconds":1.5,"from":"01","partition":3,\
                    "percent":25,"to":"02"}]}
                    """)
            let ring = try await server.ask("GET", "/v1/ring")
            #expect(ring.text == #"{"epoch":7,"owners":[["01"],["01","02"]],"partitions":2,"replicas":3}"#)
            let location = try await server.ask("GET", "/v1/locate/a%2Fb")
            #expect(
                location.text == """
                    {"fallbacks":[],"key":"a/b","owners":[{"holds":true,"id":"01","name":"a","reachable":true}],\
                    "partition":1,"token":"18446744073709551615"}
                    """)
            let head = try await server.ask("HEAD", "/v1/ring")
            #expect(head.status == 200)
            #expect(head["Content-Length"] == ring["Content-Length"])
        }
    }

    @Test("A node that runs is alive, and it is ready once it can serve")
    func health() async throws {
        try await TestServer.run { server in
            let ready = try await server.ask("GET", "/readyz")
            #expect(ready.status == 200)
            #expect(ready.text == #"{"quorum":true,"status":"ready","writable":true}"#)
            server.node.withState { $0.readiness = .ready(hasQuorum: false) }
            let alone = try await server.ask("GET", "/readyz")
            #expect(alone.status == 200, "a load balancer must keep a node that can still serve some keys")
            #expect(alone.text == #"{"quorum":false,"status":"ready","writable":true}"#)
            let avoided = try await server.ask("GET", "/readyz?quorum=true")
            #expect(try avoided.status == 503 && avoided.problem().detail.contains("majority"))
            #expect(try await server.ask("GET", "/readyz?quorum=false").status == 200)
            server.node.withState { $0.readiness = .ready(hasQuorum: true, writeFailure: "the disk is full") }
            #expect(try await server.ask("GET", "/readyz?quorum=true").status == 200)
            let full = try await server.ask("GET", "/readyz")
            #expect(full.status == 200, "a load balancer must keep a node that still serves reads and deletes")
            #expect(full.text == #"{"quorum":true,"reason":"the disk is full","status":"ready","writable":false}"#)
            server.node.withState { $0.readiness = .notReady("3 partitions are still to come") }
            #expect(try await server.ask("GET", "/healthz").status == 200)
            let notReady = try await server.ask("GET", "/readyz")
            #expect(notReady.status == 503)
            #expect(try notReady.problem().detail == "3 partitions are still to come")
            #expect(notReady["Retry-After"] == "1")
        }
    }

    @Test("A load balancer can keep a node that reaches only a local quorum")
    func localReadiness() async throws {
        try await TestServer.run { (server) async throws in
            #expect(try await server.ask("GET", "/readyz?quorum=local").status == 200)
            server.node.withState { $0.readiness = .ready(hasQuorum: false) }
            #expect(try await server.ask("GET", "/readyz?quorum=local").status == 503)
            for hasQuorum in [false, true] {
                server.node.withState { $0.sites = [SiteStatus(name: "z", reachable: true, localQuorum: hasQuorum)] }
                #expect(try await server.ask("GET", "/readyz?quorum=local").status == (hasQuorum ? 200 : 503))
                #expect(try await server.ask("GET", "/readyz?quorum=true").status == 503)
            }
            server.node.withState { $0.readiness = .notReady("it is joining") }
            #expect(try await server.ask("GET", "/readyz?quorum=local").status == 503)
        }
    }

    /// The parts of an OpenAPI document that the routes determine.
    private struct Document: Decodable {
        var openapi: String
        var paths: [String: Item]

        struct Item: Decodable {
            var get: Operation?
            var head: Operation?
            var put: Operation?
            var post: Operation?
            var delete: Operation?

            struct Operation: Decodable { var operationId: String }
        }
    }

    @Test("The OpenAPI document has exactly the routes and their methods")
    func openAPI() async throws {
        let document = try await TestServer.run { server in
            try await server.ask("GET", "/openapi.json").json(Document.self)
        }
        #expect(document.openapi == "3.1.0")
        #expect(document.paths.count == 23)
        for (path, item) in document.paths {
            let route = try Route(path: path.replacing("{key}", with: "k")[...])
            var methods: [HTTPMethod] = []
            if item.get != nil { methods += [.GET] }
            if item.head != nil || item.get != nil { methods += [.HEAD] }
            if item.put != nil { methods += [.PUT] }
            if item.delete != nil { methods += [.DELETE] }
            // The field X-Amz-Target chooses that route, and not the path alone.
            if item.post != nil, item.post?.operationId != "dynamodb" { methods += [.POST] }
            #expect(route.methods == methods)
        }
    }

    @Test("Metrics are OpenMetrics only for a client that prefers it")
    func metricsFormat() {
        for accept in [nil, "*/*", "text/plain", "application/openmetrics-text;q=0.1, text/plain;version=0.0.4"] {
            #expect(!MediaType.prefersOpenMetrics(accept: accept))
        }
        #expect(MediaType.prefersOpenMetrics(accept: "application/openmetrics-text;version=1.0.0,text/plain;q=0.5"))
    }

    @Test("Timestamps match the calendar")
    func timestamps() {
        let known: [(UInt64, String, String)] = [
            (0, "1970-01-01T00:00:00.000Z", "Thu, 01 Jan 1970 00:00:00 GMT"),
            (951_782_399_999, "2000-02-28T23:59:59.999Z", "Mon, 28 Feb 2000 23:59:59 GMT"),
            (951_782_400_000, "2000-02-29T00:00:00.000Z", "Tue, 29 Feb 2000 00:00:00 GMT"),
            (1_709_251_199_000, "2024-02-29T23:59:59.000Z", "Thu, 29 Feb 2024 23:59:59 GMT"),
            (4_107_542_400_000, "2100-03-01T00:00:00.000Z", "Mon, 01 Mar 2100 00:00:00 GMT"),
            (1_767_225_599_001, "2025-12-31T23:59:59.001Z", "Wed, 31 Dec 2025 23:59:59 GMT"),
        ]
        for (milliseconds, rfc3339, httpDate) in known {
            #expect(Timestamp(milliseconds: milliseconds).rfc3339 == rfc3339)
            #expect(Timestamp(milliseconds: milliseconds).httpDate == httpDate)
        }
        // Every 64-bit number is a valid time; none traps.
        #expect(Timestamp(milliseconds: .max).rfc3339 == "9999-12-31T23:59:59.999Z")
    }
}

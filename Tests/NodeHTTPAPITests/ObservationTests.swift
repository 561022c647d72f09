import ConnectionAdmission
import NIOCore
import NIOEmbedded
import NodeControl
import StateMachines
import Testing

@testable import HTTPServing
@testable import NodeHTTPAPI

@Suite("Observations of the HTTP server")
struct ObservationTests {
    private static let get = "GET /v1/kv/a HTTP/1.1\r\nHost: localhost\r\n"

    @Test("The listener, connections and responses are reported", .timeLimit(.minutes(1)))
    func server() async throws {
        let (observations, report) = AsyncStream.makeStream(of: HTTPObservation.self)
        let port = try await TestServer.run(observer: { report.yield($0) }) { server in
            _ = try await server.ask("GET", "/v1/kv/a")
            return server.port
        }
        report.finish()
        let expected: [HTTPObservation] = [
            .listening(Endpoint(host: "127.0.0.1", port: port)), .opened(isRestricted: false), .answered(status: 404),
        ]
        let all = await observations.reduce(into: []) { $0.append($1) }
        #expect(Array(all.prefix(3)) == expected)
        // The client closes its connection, and at the same time the server stops.
        guard all.count == 4, case .closed? = all.last else {
            Issue.record("\(all)")
            return
        }
    }

    @Test("A connection that is not admitted is reported, and one that gets a single response")
    func limits() throws {
        let observations = Observations()
        for reserve in [1, 0] {
            let budget = ConnectionBudget(limit: 1, reserve: reserve)
            guard case .admitted(let place) = budget.admit(at: .zero, close: {}), place.becomeBusy() else {
                Issue.record("the budget is empty")
                return
            }
            let api = HTTPAPI(service: FakeNode(), connections: budget, observer: observations.add)
            let channel = EmbeddedChannel()
            try api.server.serve(channel, with: PortHandler(of: api, for: channel))
        }
        #expect(observations.all == [.opened(isRestricted: true), .refused])
    }

    @Test("The end of a connection is reported with its reason")
    func reasons() throws {
        let cases: [(HTTPCloseReason, (EmbeddedConnection) throws -> Void)] = [
            (.closedByClient, { $0.endInput() }),
            (.closedByClient, { _ = try $0.channel.finish(acceptAlreadyClosed: true) }),
            (
                .finished,
                { connection in
                    try connection.send(Self.get + "Connection: close\r\n\r\n")
                    connection.endInput()
                }
            ),
            (.idle, { $0.advance(60) }),
            (
                .slowRequest,
                { connection in
                    try connection.send("PUT /v1/kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\n")
                    connection.advance(60)
                }
            ),
            (
                .unreadResponse,
                { connection in
                    try connection.channel.pipeline.syncOperations.addHandler(Dam(), position: .first)
                    try connection.send(Self.get + "\r\n")
                    connection.advance(12)
                }
            ),
            (
                .displaced,
                { connection in
                    _ = connection.api.server.connections.admit(at: .zero, close: {})
                    try connection.send(Self.get + "\r\n")
                }
            ),
            (
                .stopped,
                { $0.state.stop() }
            ),
            (
                .transport("\(ChannelError.inputClosed)"),
                { $0.channel.pipeline.fireErrorCaught(ChannelError.inputClosed) }
            ),
        ]
        for (reason, end) in cases {
            let connection = try EmbeddedConnection { $0.connectionLimit = 1 }
            try end(connection)
            connection.channel.embeddedEventLoop.run()
            #expect(connection.observations.all.last == .closed(reason))
        }
    }
}

import Glibc
import NIOCore
import NIOPosix
import PortFixture
import RPCFraming
import StateMachines
import Testing

@testable import RPC

@Suite(.timeLimit(.minutes(1))) struct ClusterClientTests {
    private func withClient(
        callLimit: Int = 1024, _ body: (RPCClientConnection, Server) async throws -> Void
    ) async throws {
        try await withLoops { group in
            let server = try await Server.start(on: group)
            let connection = try await RPCClientConnection.connect(
                to: server.listener.endpoint, with: PeerDialer(as: client()), on: group.next(), callLimit: callLimit)
            try await body(connection, server)
            await connection.close()
            await server.stop()
        }
    }

    @Test func `concurrent calls each get their own reply`() async throws {
        try await withClient { connection, _ in
            try await withThrowingTaskGroup(of: Bool.self) { tasks in
                for number in 0..<1000 {
                    tasks.addTask {
                        let payload = ByteBuffer(string: "call \(number)")
                        return try await connection.call(Server.echo, payload: payload, timeout: .seconds(30)).payload
                            == payload
                    }
                }
                for try await isOwn in tasks {
                    #expect(isOwn)
                }
            }
            #expect(await connection.remote()?.nodeID == there)
        }
    }

    @Test func `the late reply to a call whose deadline has passed does not reach another call`() async throws {
        try await withClient { connection, _ in
            await #expect(throws: RPCFailure.deadlineExceeded) {
                try await connection.call(Server.late, payload: ByteBuffer(), timeout: .milliseconds(20))
            }
            // The server now replies to the first call, and then to this one, which uses the same slot of the table.
            let reply = try await connection.call(
                Server.echo, payload: ByteBuffer(string: "mine"), timeout: .seconds(30))
            #expect(String(buffer: reply.payload) == "mine")
        }
    }

    @Test func `deadlines expire in their own order, not in that of the calls`() async throws {
        try await withClient { connection, _ in
            let long = Task { await outcome(of: connection, Server.late, timeout: .seconds(50)) }
            #expect(await outcome(of: connection, Server.late, timeout: .milliseconds(20)) == .deadlineExceeded)
            // Each request makes the server reply to those that it holds back, whenever the long call has reached it.
            let nudge = Task {
                while !Task.isCancelled {
                    _ = await outcome(of: connection, Server.echo, timeout: .seconds(30))
                }
            }
            #expect(await long.value == nil)
            nudge.cancel()
            await nudge.value
        }
    }

    @Test func `a call whose deadline is in the past is not sent`() async throws {
        try await withClient { connection, _ in
            await #expect(throws: RPCFailure.deadlineExceeded) {
                try await connection.call(Server.hangUp, payload: ByteBuffer(), timeout: .zero)
            }
            _ = try await connection.call(Server.echo, payload: ByteBuffer(), timeout: .seconds(30))
        }
    }

    @Test func `a call without a reply before a farewell had no effect`() async throws {
        try await withClient { connection, _ in
            #expect(await outcome(of: connection, Server.farewell, timeout: .seconds(50))?.isNotSent == true)
        }
    }

    @Test func `the call of a cancelled task ends at once`() async throws {
        try await withClient { connection, _ in
            for _ in 0..<100 {
                let call = Task { await outcome(of: connection, Server.late, timeout: .seconds(50)) }
                call.cancel()
                #expect(await call.value == .cancelled)
            }
        }
    }

    @Test func `calls beyond the limit fail as busy`() async throws {
        try await withClient(callLimit: 2) { connection, _ in
            let failures = await withTaskGroup(of: RPCFailure?.self) { tasks in
                for _ in 0..<3 {
                    tasks.addTask { await outcome(of: connection, Server.late, timeout: .seconds(50)) }
                }
                // The rejected call ends first, and the others when the connection ends.
                var failures = [await tasks.next()]
                await connection.close()
                for await failure in tasks {
                    failures.append(failure)
                }
                return failures
            }
            #expect(failures == [.busy, .connectionLost(.closedHere), .connectionLost(.closedHere)])
        }
    }

    @Test func `calls in flight fail when the connection is lost, and later ones are not sent`() async throws {
        try await withClient { connection, _ in
            let waiting = Task { await outcome(of: connection, Server.late, timeout: .seconds(50)) }
            guard
                case .connectionLost(let reason)? = await outcome(of: connection, Server.hangUp, timeout: .seconds(50))
            else {
                Issue.record("the call did not end with the connection")
                return
            }
            // Closing a socket with unread bytes, here those of the other call, resets the connection.
            switch reason {
            case .closedByRemote: break
            case .transport(let text): #expect(text.contains("reset"))
            default: Issue.record("\(reason)")
            }
            // The call was sent before the connection ended, or begun after that.
            let lost = await waiting.value
            #expect(lost == .connectionLost(reason) || lost == .notConnected(reason))
            #expect(await outcome(of: connection, Server.echo, timeout: .seconds(50)) == .notConnected(reason))
        }
    }

    @Test func `a host name with several addresses connects to the one that responds`() async throws {
        try await withLoops { group in
            let server = try await Server.start(on: group)
            // If the name has an IPv6 address too, nothing listens there.
            let endpoint = Endpoint(host: "localhost", port: server.listener.endpoint.port)
            let connection = try await RPCClientConnection.connect(
                to: endpoint, with: PeerDialer(as: client()), on: group.next())
            #expect(await outcome(of: connection, Server.echo, timeout: .seconds(30)) == nil)
            await connection.close()
            await server.stop()
        }
    }

    @Test func `a refused connection is reported at once`() async throws {
        try await withLoops(1) { group in
            let endpoint = Endpoint(host: "127.0.0.1", port: try reservePort())
            let failure = await #expect(throws: RPCFailure.self) {
                try await RPCClientConnection.connect(to: endpoint, with: PeerDialer(as: client()), on: group.next())
            }
            #expect(failure?.isNotSent == true)
            #expect(
                failure?.description
                    == "not connected: connection refused: is a node running there, and is that its port?")
        }
    }

    @Test func `system errors become messages for users`() {
        for code in [ECONNREFUSED, ECONNRESET, EPIPE, EHOSTUNREACH, ETIMEDOUT, EMFILE, ENOTSOCK] {
            let reason = ConnectionCloseReason(of: IOError(errnoCode: code, reason: "connection reset (error set)"))
            #expect(reason == .transport(ConnectionCloseReason.words(of: code)))
            #expect(!reason.description.contains("errno") && !reason.description.contains("error set"))
        }
        #expect(ConnectionCloseReason.words(of: ENOTSOCK) == "Socket operation on non-socket (error 88)")
    }
}

/// Returns why an empty call failed, or `nil` if it got a reply.
private func outcome(
    of connection: RPCClientConnection, _ kind: FrameKind, timeout: Duration
) async -> RPCFailure? {
    do throws(RPCFailure) {
        _ = try await connection.call(kind, payload: ByteBuffer(), timeout: timeout)
        return nil
    } catch {
        return error
    }
}

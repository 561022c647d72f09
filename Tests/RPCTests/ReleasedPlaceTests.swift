import ConnectionAdmission
import NIOCore
import NIOEmbedded
import NIOPosix
import StateMachines
import Testing

@testable import RPC

/// What a finished call leaves behind.
@Suite(.timeLimit(.minutes(1))) struct ReleasedPlaceTests {
    @Test(arguments: [false, true])
    func `a client that has its reply becomes idle, and makes room for another one`(isEncodedInPlace: Bool) throws {
        let budget = ConnectionBudget(limit: 1, reserve: 0)
        let account = ClientAccount(in: budget, at: .zero, close: {})
        var configuration = RPCConfiguration()
        configuration.keepaliveInterval = .seconds(1)
        let end = try Embedded.opened(configuration)
        end.connection.place = ClientPlace(try #require(account))
        try end.channel.writeInbound(frameBytes(request, 7))
        let reply = ByteBuffer(string: "reply")
        let outcome =
            isEncodedInPlace
            ? end.connection.send(kind: request, flags: .reply, requestID: 7) { $0.writeImmutableBuffer(reply) }
            : end.connection.send(kind: request, flags: .reply, requestID: 7, payload: reply)
        #expect(outcome == .queued)
        end.loop.advanceTime(by: .seconds(2))
        guard case .admitted = budget.admit(at: .zero.advanced(by: .seconds(3)), close: {}) else {
            Issue.record("the client still counts as busy")
            return
        }
    }

    @Test func `each of several calls ends at its own deadline`() async throws {
        try await withLoops { group in
            let server = try await Server.start(on: group)
            let connection = try await RPCClientConnection.connect(
                to: server.listener.endpoint, with: PeerDialer(as: client()), on: group.next())
            // Without this, a failure would last until the time limit.
            let guardian = group.next().scheduleTask(in: .seconds(10)) { Task { await connection.close() } }
            let failures = await withTaskGroup(of: RPCFailure?.self) { tasks in
                for timeout in [20, 40, 60] {
                    tasks.addTask {
                        do throws(RPCFailure) {
                            _ = try await connection.call(
                                Server.late, payload: ByteBuffer(), timeout: .milliseconds(timeout))
                            return nil
                        } catch {
                            return error
                        }
                    }
                }
                return await tasks.reduce(into: []) { $0.append($1) }
            }
            #expect(failures == [.deadlineExceeded, .deadlineExceeded, .deadlineExceeded])
            guardian.cancel()
            await connection.close()
            await server.stop()
        }
    }
}

import NIOCore
import NIOHTTP1

/// Makes calls on a table, and repeats them as an SDK behind a load balancer does.
struct TableClient {
    private static let requestLimit: Int = 4
    private static let patience: Duration = .seconds(10)

    let table: TestTable
    /// The nodes that get the requests of a call, in this order.
    let hosts: [TestHost]

    func create() async throws {
        var json: String = ""
        for host in hosts {
            guard let reply = try await send(table.creation, to: host) else { continue }
            // An earlier request may have had an effect.
            if reply.status == 200 || reply.json.contains("#ResourceInUseException") { return }
            json = reply.json
        }
        throw HostFailure("a table cannot be created: \(json)")
    }

    func perform(_ request: RedisCall) async -> RedisCall {
        var call: RedisCall = request
        call.outcome = .notApplied
        for (attempt, host) in zip(1...Self.requestLimit, hosts) where !Task.isCancelled {
            call.node = host.index
            let fields: HTTPHeaders = [
                "amz-sdk-invocation-id": "\(call.number)", "amz-sdk-request": "attempt=\(attempt)",
            ]
            do {
                if let reply = try await send(table.request(for: call), to: host, with: fields) {
                    call.note(status: reply.status, json: reply.json)
                } else {
                    call.note(.unknown, "unanswered")
                }
            } catch {
                call.note(.notApplied, "unreachable")
            }
            if call.outcome == .done || call.outcome == .unexpected { break }
        }
        return call
    }

    /// Returns `nil` if there is no response, and throws if nothing was sent.
    private func send(
        _ request: TestTable.Request, to host: TestHost, with fields: HTTPHeaders = [:]
    ) async throws -> (status: UInt, json: String)? {
        var head: HTTPRequestHead = HTTPRequestHead(version: .http1_1, method: .POST, uri: "/", headers: fields)
        head.headers.add(name: "Host", value: "\(host.address):\(host.port + 1)")
        head.headers.add(name: "X-Amz-Target", value: "DynamoDB_20120810.\(request.operation)")
        head.headers.add(name: "Content-Length", value: "\(request.json.utf8.count)")
        let parts: [HTTPClientRequestPart] = [
            .head(head), .body(.byteBuffer(ByteBuffer(string: request.json))), .end(nil),
        ]
        return try await ToystoreHTTPWriter(to: host).exchange(parts, within: Self.patience).map {
            ($0.status.code, String(buffer: $1))
        }
    }
}

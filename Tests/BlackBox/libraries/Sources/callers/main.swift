import RPC

// callers HOST:PORT lets 1,000 tasks store values at a process of shards-example for 20 s, and prints their number.
guard let endpoint = CommandLine.arguments.last.flatMap(Endpoint.init) else { preconditionFailure("no HOST:PORT") }
let client = try await RPCClientConnection.connect(to: endpoint)
let end = ContinuousClock.now + .seconds(20)
let count = try await withThrowingTaskGroup(of: Int.self) { group in
    for caller in 1...1000 {
        group.addTask {
            var count = 0
            while .now < end {
                _ = try await client.call(ByteBuffer(string: "caller\(caller) \(count)"), timeout: .seconds(60))
                count += 1
            }
            return count
        }
    }
    var total = 0
    for try await count in group { total += count }
    return total
}
print(count)

import GossipNetwork
import PosixDisk
import RPC
import Ring

// shards PORT [SEED…] reads lines: "KEY VALUE" stores a value at the owner of its key, and "KEY" prints it.
let port = CommandLine.arguments.dropFirst().first.flatMap { Int($0) } ?? 7946
let store = try await AsyncLocalStore(folder: "shard-\(port)")

let server = try await RPCServer(port: port + 1) { [store] request in
    let words = String(buffer: request).split(separator: " ", maxSplits: 1).map(String.init)
    if words.count == 2 { try await store.put(words[1], for: words[0]) }
    return try await store.get(words.first ?? "") ?? ByteBuffer(string: "nothing")
}

// A member's name is the address of its server.
let seeds = Array(CommandLine.arguments.dropFirst(2))
let node = try await GossipNode(port: port, seeds: seeds, metadata: ByteBuffer(string: "\(server.endpoint)"))
try await node.join(timeout: .seconds(30))

while let line = readLine() {
    guard let key = line.split(separator: " ").first.map(String.init) else { continue }
    let names = await node.members.map { String(buffer: $0.metadata) }
    guard let owner = HashRing(names: names).owners(of: key).first.flatMap(Endpoint.init) else { continue }
    do {
        let client = try await RPCClientConnection.connect(to: owner)
        defer { Task { await client.close() } }
        let value = try await client.call(ByteBuffer(string: line))
        print(key, "=", String(buffer: value), "at", owner, "of", names.count)
    } catch {
        print(key, "fails at \(owner):", error)
    }
}
await node.leave()
await server.close(grace: .seconds(5))
try await store.close()

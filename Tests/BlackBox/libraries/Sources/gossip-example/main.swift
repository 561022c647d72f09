import GossipNetwork

let first = try await GossipNode(port: 0)  // 0: any free port
let second = try await GossipNode(port: 0, seeds: ["\(first.address)"], metadata: ByteBuffer(string: "birch"))

for await case .joined(let member) in first.events {
    print(String(buffer: member.metadata), "has joined")  // birch has joined
    break
}
print(await first.members.count, "members")  // 2 members
await second.leave()
await first.leave()

import GossipNetwork

let first = try await GossipNode(port: 0)  // 0: any free port
let second = try await GossipNode(port: 0, seeds: ["\(first.address)"])
try await second.join()
print(await first.members.count, "members")  // 2 members

try await second.setMetadata(ByteBuffer(string: "ready"))
for await case .changed(let member) in first.events {
    print("the second is", String(buffer: member.metadata))  // the second is ready
    break
}
await second.leave()
await first.leave()

import GossipNetwork

// seeker HOST SEED joins a group at the port 7946, and ends once that has three members.
let node = try await GossipNode(host: CommandLine.arguments[1], port: 7946, seeds: [CommandLine.arguments[2]])
try await node.join(timeout: .seconds(60))
while await node.members.count < 3 { try await Task.sleep(for: .milliseconds(50)) }
// The others may need a moment more.
try await Task.sleep(for: .seconds(3))

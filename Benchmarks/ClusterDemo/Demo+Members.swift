import ClusterMessages
import Teardown

/// What happens to the members while the load goes on.
extension Demo {
    func changeMembers() async throws {
        let (node1, node2, node3) = (cluster.running[0], cluster.running[1], cluster.running[2])
        try await step("node2 is killed with -9, and returns") {
            try await kill(node2)
            try await waitUntilNoticed(node2)
            cluster.start(node2)
            try await use(node2)
        }
        var joined: [Node] = []
        try await step("node4 and node5 join") {
            joined = [cluster.startNewNode(), cluster.startNewNode()]
            for node in joined { try await use(node) }
        }
        try await step("node3 loses its disk, and is replaced") {
            try await replace(node3) {
                cluster.start(node3, replacing: node3.name)
                return node3
            }
        }
        try await step("node3 loses its disk again; node6 replaces it") {
            try await replace(node3) { cluster.startNewNode(replacing: node3.name) }
        }
        try await step("node4 gets twice the weight") {
            try await cluster.anyNode().admin.apply(.weight(200, of: joined[0].name))
        }
        try await step("node1 leaves, and is stopped") {
            try await leave(node1)
        }
        try await step("node2 is killed for good, and removed") {
            try await kill(node2)
            try await waitUntilNoticed(node2)
            try await cluster.anyNode().admin.apply(.remove(node2.name))
        }
    }

    private func kill(_ node: Node) async throws {
        await node.kill()
        try await pass?.remove(node.endpoint)
    }

    /// Waits until a node has its partitions, and sends it requests from then on.
    private func use(_ node: Node) async throws {
        try await wait { try await self.cluster.unfinishedTransfers() }
        try await pass?.add(node.endpoint)
    }

    /// Waits until the other nodes know that a node is down.
    private func waitUntilNoticed(_ node: Node) async throws {
        try await wait {
            let status = try await self.cluster.anyNode().admin.status()
            guard status.members.contains(where: { $0.name == node.name && $0.isPresent && $0.reachable }) else {
                return nil
            }
            return UnfinishedWork("the others have not noticed yet that \(node.name) is down")
        }
        say("the others have noticed that \(node.name) is down")
    }

    /// Kills a node, deletes its data, and lets the node that `start` starts take its place.
    private func replace(_ node: Node, start: () -> Node) async throws {
        let lost = try await partitions(of: node)
        try await kill(node)
        try node.wipeDisk()
        let replacement = start()
        try await use(replacement)
        guard try await partitions(of: replacement) == lost else {
            throw DemoFailure("\(replacement.name) does not have exactly the partitions that \(node.name) had")
        }
        say("the empty node has exactly the \(lost.count.grouped) partitions of the lost one")
    }

    private func partitions(of node: Node) async throws -> [Int] {
        let observer = try cluster.anyNode()
        guard
            let member = try await observer.admin.status().members.first(where: {
                $0.name == node.name && $0.isPresent
            })
        else { throw DemoFailure("\(observer.name) does not know \(node.name)") }
        return try await observer.admin.ring().partitions(of: member.id)
    }

    /// Lets a node hand over its data, and stops it when it has left.
    private func leave(_ node: Node) async throws {
        try await node.admin.apply(.leave(node.name))
        try await wait {
            let status = try await node.admin.status()
            guard let member = status.members.first(where: { $0.id == status.`self` && $0.isPresent }) else {
                return nil
            }
            return UnfinishedWork("\(node.name) still has \(member.partitionsHeld.grouped) partitions")
        }
        try await pass?.remove(node.endpoint)
        node.isWanted = false
        try await wait {
            guard node.isRunning else { return nil }
            let answer = try await node.admin.stopFormerMember()
            switch answer.outcome {
            case .applied: return nil
            case .notReady, .failed: return UnfinishedWork(answer.detail)
            default: throw DemoFailure("\(node.name) does not stop after it has left: \(answer.detail)")
            }
        }
        try await wait { node.isRunning ? UnfinishedWork("\(node.name) stops") : nil }
        if let problem = node.failure { throw DemoFailure(problem) }
        say("\(node.name) has left, and its process has ended")
    }
}

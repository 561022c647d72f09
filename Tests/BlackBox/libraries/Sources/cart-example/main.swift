import AsyncCoordinator

actor Shelf: QuorumReplica {
    var copies: [String: Object] = [:]
    func copy(of key: String) -> Object? { copies[key] }
    func merge(_ object: Object, into key: String) { copies[key, default: Object()].merge(object) }
}

func items(in carts: [ByteBuffer]) -> Set<String> {
    Set(carts.flatMap { String(buffer: $0).split(separator: ",").map(String.init) })
}

let shelves = [Shelf(), Shelf(), Shelf()]
try await withThrowingDiscardingTaskGroup { group in
    for shopper in ["ann", "bob"] {
        group.addTask { [quorum = Quorum(replicas: shelves)] in
            for number in 1...100 {
                try await quorum.update("cart") { carts in
                    ByteBuffer(string: items(in: carts).union(["\(shopper) \(number)"]).joined(separator: ","))
                }
            }
        }
    }
}
print(items(in: try await Quorum(replicas: shelves).get("cart")).count, "items")  // 200 items

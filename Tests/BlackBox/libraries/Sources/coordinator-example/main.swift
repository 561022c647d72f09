import AsyncCoordinator

actor Shelf: QuorumReplica {
    var copies: [String: Object] = [:]
    func copy(of key: String) -> Object? { copies[key] }
    func merge(_ object: Object, into key: String) { copies[key, default: Object()].merge(object) }
}

let quorum = Quorum(replicas: [Shelf(), Shelf(), Shelf()])
try await quorum.put("milk", for: "cart")
print(try await quorum.get("cart").map { String(buffer: $0) })  // ["milk"]

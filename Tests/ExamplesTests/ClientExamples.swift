import Testing
import Toystore

@Suite("The examples of the client's documentation", .timeLimit(.minutes(1)))
struct ClientExamples {
    @Test("A client runs beside its requests")
    func client() async throws {
        let node = try await ToystoreNode.start(.inMemory())
        let addresses = [node.address]
        // example: client
        let client = try ToystoreClient(addresses: addresses)  // such as ["10.0.0.1", "[::1]:27311"]
        async let _ = client.run()  // until the end of this scope

        try await client.put("milk", for: "cart/42")
        let cart = try await client.get("cart/42", options: .init(read: .quorum, timeout: .seconds(10)))
        try await client.put("milk, eggs", for: "cart/42", seeing: cart.seen)
        // end
        #expect(try await client.get("cart/42").values.map(\.text) == ["milk, eggs"])

        // example: administration
        let member = try await client.status().members[0]
        if let plan = try await client.plan([.weight(200, of: member.name)]).plan, plan.refused == nil {
            let answer = try await client.commit(plan)
            print(answer.detail)
        }
        // end
        #expect(try await client.status().members[0].weight == 200)
        await node.stop()
    }

    @Test("An update merges siblings")
    func update() async throws {
        let store = try await ToystoreNode.start(.inMemory())
        // example: update
        try await store.put(json: ["milk"], for: "cart/42")
        try await store.update("cart/42", as: Set<String>.self) { siblings in
            siblings.reduce(["eggs"]) { $0.union($1) }
        }
        let cart = try await store.get("cart/42", as: Set<String>.self)
        // end
        #expect(cart == ["milk", "eggs"])
        await store.stop()
    }
}

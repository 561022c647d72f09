import DynamoProtocol
import Testing

@Suite struct CheckpointTests {
    private let client: Client = Client()

    @Test(arguments: ["ListCheckpoints", "SwapCheckpoint"])
    func `only the base port has checkpoints, and they need the grant to read`(_ operation: String) throws {
        #expect(client.send(operation, "Name:'a'").errorType == "UnknownOperationException")
        client.origin.offersDrafts = true
        #expect(try client.call(operation, "Name:'a'").accesses == [DynamoCall.Access(table: "books", reads: true)])
    }

    @Test func `a swap needs the old value, and replies with what is stored`() {
        client.origin.offersDrafts = true
        client.expect("SwapCheckpoint", "Name:'a',New:'1'", "Value:'1'")
        client.expect("SwapCheckpoint", "Name:'a',New:'2'", "Value:'1'")
        client.expect("ListCheckpoints", "", "Checkpoints:[{Name:'a',Value:'1'}]")
        client.expect("SwapCheckpoint", "Name:'a',Old:'1'")
        client.expect("ListCheckpoints", "", "Checkpoints:[]")
    }
}

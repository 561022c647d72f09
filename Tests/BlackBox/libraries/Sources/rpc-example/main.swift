import RPC

let server = try await RPCServer(port: 0) { request in
    ByteBuffer(string: String(buffer: request).uppercased())
}
let client = try await RPCClientConnection.connect(to: server.endpoint)
print(String(buffer: try await client.call(ByteBuffer(string: "milk"))))  // MILK
await client.close()
await server.close()

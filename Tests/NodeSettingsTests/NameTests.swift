import NodeRuntime
import NodeSettings
import Testing

struct NameTests {
    private func load(
        flags: [String: [String]] = [:], variables: [String: String] = [:], file: String = ""
    ) throws -> DaemonConfiguration {
        try DaemonConfiguration.load(
            arguments: flags.merging(["config": ["node.yaml"]]) { $1 }, environment: variables, readFile: { _ in file })
    }

    @Test(arguments: [("redis-port", "TOYSTORE_REDIS_PORT"), ("resp-port", "TOYSTORE_RESP_PORT")])
    func `each name of a setting works in each source`(name: String, variable: String) throws {
        #expect(try load(flags: [name: ["6379"]]).server.respPort == 6379)
        #expect(try load(variables: [variable: "6379"]).server.respPort == 6379)
        #expect(try load(file: "\(name): 6379").yaml.contains("\nredis-port: 6379\n"))
    }

    @Test func `a flag overrides the other name in the file`() throws {
        #expect(try load(flags: ["data": ["here"]], file: "data-dir: there").server.dataDirectory == "here")
    }

    @Test func `a source cannot give the two names different values`() {
        #expect(throws: ConfigurationFailure.self) {
            try load(variables: ["TOYSTORE_DATA": "a", "TOYSTORE_DATA_DIR": "b"])
        }
        #expect(throws: ConfigurationFailure.self) { try load(file: "redis-port: 1\nresp-port: 2") }
    }

    @Test func `a Kubernetes service named toystore-redis does not stop the node`() throws {
        #expect(try load(variables: ["TOYSTORE_REDIS_PORT": "tcp://10.0.0.1:6379"]).server.respPort == 7402)
    }
}

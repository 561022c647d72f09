import Coordinator
import Logging
import NodeRuntime
import NodeSettings
import ProcessOutput
import StateMachines
import Storage
import Testing

@Suite struct LoadingTests {
    @Test func `without settings, the defaults apply`() throws {
        let configuration = try load()
        #expect(configuration.server.host == "127.0.0.1")
        #expect(configuration.server.advertisedHost == "127.0.0.1")
        #expect(configuration.server.port == 7400)
        #expect(configuration.server.httpPort == 7401)
        #expect(configuration.server.respPort == 7402)
        #expect(configuration.server.seeds.isEmpty)
        #expect(configuration.server.name == "127.0.0.1-7400")
        #expect(configuration.server.zone == "")
        #expect(configuration.server.weight == 100)
        #expect(configuration.server.cluster == "toystore")
        #expect(configuration.server.partitions == nil)
        #expect(configuration.server.replicas == nil)
        #expect(configuration.server.dataDirectory == "toystore-data/127.0.0.1-7400")
        #expect(configuration.server.engine == .log)
        #expect(configuration.server.durability == .sync)
        #expect(configuration.server.hintLimit == 1_000_000)
        #expect(configuration.server.read == .quorum)
        #expect(configuration.server.write == .quorum)
        #expect(configuration.server.timeout == .seconds(5))
        #expect(configuration.server.valueByteLimit == 1_048_576)
        #expect(configuration.logLevel == .info)
        #expect(configuration.logFormat == .text)
    }

    @Test(arguments: Sample.all)
    func `each setting can be a flag, a variable or a key of the file`(_ sample: Sample) throws {
        let byFlag = try load([sample.key: [sample.first]])
        let byVariable = try load(variables: [sample.setting.variable: sample.first])
        let byFile = try load(file: "\(sample.key): \(sample.first)")
        #expect(sample.isFirst(byFlag))
        #expect(byVariable == byFlag)
        #expect(byFile == byFlag)
        #expect(try load([sample.key: [sample.second]]) != byFlag)
    }

    @Test(arguments: Sample.all)
    func `a flag overrides a variable, which overrides the file`(_ sample: Sample) throws {
        let (key, variable, file) = (sample.key, try sample.setting.variable, "\(sample.key): \(sample.second)")
        let expected = try load([key: [sample.first]])
        #expect(try load([key: [sample.first]], variables: [variable: sample.second], file: file) == expected)
        #expect(try load(variables: [variable: sample.first], file: file) == expected)
    }

    @Test(arguments: Sample.all)
    func `an invalid value is rejected even if another source overrides it`(_ sample: Sample) throws {
        let (key, variable) = (sample.key, try sample.setting.variable)
        let (flag, mistake) = ([key: [sample.first]], key == "zone" ? "a b" : "?? ?")
        let isPath = ["data-dir", "archive", "archive-key-file"].contains(key)
        let byVariable = refusal(flag, variables: [variable: mistake])
        #expect(byVariable?.hasPrefix("\(variable): ") == true || isPath)
        let byFile = refusal(flag, file: "# comment\n\(key): '\(mistake)'")
        #expect(byFile?.hasPrefix("node.yaml:2: \(key): ") == true || isPath)
    }

    @Test func `the last of several flags counts, except for seeds, which all count`() throws {
        #expect(try load(["port": ["1000", "2000"]]).server.port == 2000)
        let seeds = try load(["seed": ["a", "b:1", "[::1]:2", "::1"]]).server.seeds
        #expect(seeds.map(\.description) == ["a:7400", "b:1", "[::1]:2", "[::1]:7400"])
        #expect(try load(variables: ["TOYSTORE_SEED": "a, b:1 ,,[::1]:2"]).server.seeds == Array(seeds.prefix(3)))
        #expect(try load(file: "seed: [a, 'b:1']").server.seeds == Array(seeds.prefix(2)))
        #expect(try load(["seed": ["a"]], file: "seed: [x, y]").server.seeds == Array(seeds.prefix(1)))
    }

    @Test func `an empty variable counts as not set, and variables of other programs are ignored`() throws {
        let variables = [
            "TOYSTORE_PORT": "", "TOYSTORE_SEED": " , ", "PATH": "/bin", "TOYSTORE_NODE": "h:1", "toystore_port": "x",
            "TOYSTOREX": "1",
        ]
        #expect(try load(variables: variables) == load())
    }

    @Test func `the file is read once, and only if it is named`() throws {
        var paths = [String]()
        let read = { (path: String) -> String in
            paths.append(path)
            return "port: 1234"
        }
        #expect(try DaemonConfiguration.load(readFile: read).server.port == 7400)
        #expect(paths.isEmpty)
        #expect(try DaemonConfiguration.load(arguments: ["config": ["a"]], readFile: read).server.port == 1234)
        #expect(try DaemonConfiguration.load(environment: ["TOYSTORE_CONFIG": "b"], readFile: read).server.port == 1234)
        _ = try DaemonConfiguration.load(
            arguments: ["config": ["c"]], environment: ["TOYSTORE_CONFIG": "d"], readFile: read)
        #expect(paths == ["a", "b", "c"])
    }

    @Test func `the message about an unreadable file has its path and the reason`() {
        struct Gone: Error, CustomStringConvertible { let description = "no such file" }
        let failure = #expect(throws: ConfigurationFailure.self) {
            try DaemonConfiguration.load(arguments: ["config": ["x.yaml"]], readFile: { _ in throw Gone() })
        }
        #expect(failure?.origin == .file("x.yaml"))
        #expect(failure?.problem == .unreadable("no such file"))
        #expect(failure?.description == "x.yaml: cannot be read: no such file")
    }
}

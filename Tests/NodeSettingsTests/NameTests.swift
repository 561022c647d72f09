import NodeSettings
import Testing

@Suite struct NameTests {
    @Test func `the flag and the variable are derived from the key`() throws {
        let setting = try #require(DaemonConfiguration.settings.first { $0.key == "http-port" })
        #expect(setting.flag == "--http-port")
        #expect(setting.variable == "TOYSTORE_HTTP_PORT")
    }

    @Test(arguments: [
        ("prot", "port"), ("hsot", "host"), ("seeds", "seed"), ("http_port", "http-port"), ("httpPort", "http-port"),
        ("HTTP-PORT", "http-port"), ("data_dir", "data-dir"), ("datadir", "data-dir"), ("data-directory", "data-dir"),
        ("replica", "replicas"), ("writes", "write"), ("loglevel", "log-level"), ("log", "log-level"),
        ("weigth", "weight"), ("zones", "zone"), ("max-value", "max-value-size"), ("clustername", "cluster"),
    ])
    func `the message about a misspelled name suggests the right one`(_ written: String, _ meant: String) {
        #expect(
            refusal(file: "\(written): 1")
                == "node.yaml:1: \(written): there is no such setting; did you mean \(meant)?")
    }

    @Test(arguments: ["x", "verbose", "replication-factor-of-everything-that-there-is", "é", "print-config", "<<"])
    func `the message about an unknown name without a similar one has no suggestion`(_ written: String) {
        #expect(refusal(file: "\(written): 1") == "node.yaml:1: \(written): there is no such setting")
    }

    @Test func `an empty variable counts as not set, whatever its name is`() {
        #expect(refusal(variables: ["TOYSTORE_SEEDS": ""]) == refusal(variables: [:]))
    }

    @Test func `the message about an unknown variable suggests the right one`() {
        #expect(
            refusal(variables: ["TOYSTORE_SEEDS": "a"])
                == "TOYSTORE_SEEDS: there is no such setting; did you mean TOYSTORE_SEED?")
        #expect(refusal(variables: ["TOYSTORE_": "a"]) == "TOYSTORE_: there is no such setting")
        #expect(refusal(variables: ["TOYSTORE_HTTP-PORT": "1"])?.hasSuffix("did you mean TOYSTORE_HTTP_PORT?") == true)
        #expect(refusal(variables: ["TOYSTORE_B": "1", "TOYSTORE_A": "1"])?.hasPrefix("TOYSTORE_A: ") == true)
    }

    @Test(arguments: [
        ("TOYSTORE_SERVICE_HOST", "10.0.0.1"), ("TOYSTORE_PORT", "tcp://10.0.0.1:7400"),
        ("TOYSTORE_PORT_7400_TCP_ADDR", "10.0.0.1"), ("TOYSTORE_HTTP_PORT", "tcp://10.0.0.1:7401"),
    ])
    func `variables that Kubernetes sets have their own message`(_ variable: String, _ text: String) {
        #expect(refusal(variables: [variable: text])?.contains("enableServiceLinks") == true)
    }

    @Test(arguments: ["METRICS", "NODE", "SERVICE", "PORT_1", "HTTP_2", "SEED"])
    func `the variables of a service that hides no setting are ignored`(_ service: String) throws {
        let variables = [
            "SERVICE_HOST": "10.0.0.1", "SERVICE_PORT": "80", "SERVICE_PORT_WEB_UI": "80", "PORT": "udp://10.0.0.1:80",
            "PORT_80_UDP": "udp://10.0.0.1:80", "PORT_80_UDP_PROTO": "udp", "PORT_80_UDP_PORT": "80",
            "PORT_80_SCTP_ADDR": "10.0.0.1",
        ].map { ("TOYSTORE_\(service)_\($0)", $1) }
        #expect(try load(variables: Dictionary(uniqueKeysWithValues: variables)) == load())
        #expect(refusal(variables: ["TOYSTORE_METRICS_PORT": "7401"])?.contains("no such setting") == true)
    }
}

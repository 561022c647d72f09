import Coordinator
import NodeRuntime
import NodeSettings
import Testing

@Suite struct LimitTests {
    struct Limit: CustomTestStringConvertible, Sendable {
        let key: String
        let accepted: [String]
        let rejected: [String]

        var testDescription: String { key }

        init(_ key: String, accepted: [String], rejected: [String]) {
            self.key = key
            self.accepted = accepted
            self.rejected = rejected
        }
    }

    static let host255 = String(repeating: "a", count: 255)
    static let name64 = String(repeating: "n", count: 64)
    static let hosts = ["host:1", "[::1]", "a b", "", "é", host255 + "a", "a/b", "fe80%eth0"]
    static let ports = ["65536", "-1", "+1", "01", "1.0", "0x10", "1_000", " 1", "", "٣", "99999999999999999999"]
    static let words = ["", "LOG", "log "]

    static let limits: [Limit] = [
        Limit("host", accepted: ["::1", "fe80::1%eth0", "node-1.example_2"], rejected: hosts),
        Limit("advertise", accepted: ["a", "2001:db8::1"], rejected: hosts),
        Limit("port", accepted: ["1", "65533"], rejected: ports + ["0"]),
        Limit("http-port", accepted: ["0", "1", "65535"], rejected: ports),
        Limit("redis-port", accepted: ["0", "1", "65535"], rejected: ports),
        Limit("redis-atomic-port", accepted: ["0", "1", "65535"], rejected: ports),
        Limit("redis-sentinel-port", accepted: ["0", "1", "65535"], rejected: ports),
        Limit("redis-sentinel-name", accepted: ["m", name64], rejected: ["", name64 + "n", "a b"]),
        Limit("redis-advertise", accepted: ["a:1", "[::1]:65535"], rejected: ["", "a", "a:0", "::1", ":1"]),
        Limit(
            "seed", accepted: ["a", "a:1", "a:65535", "[::1]:1", "[::1]", "::1"],
            rejected: ["", ":1", "a:", "a:0", "a:65536", "[::1", "[::1]x", "[::1]:", "[a]:1", "a,b", "[]:1", "::1]:1"]),
        Limit("expect", accepted: ["2", "64"], rejected: ["1", "65", "all", ""]),
        Limit(
            "name", accepted: ["n", name64, "é"],
            rejected: ["", name64 + "n", "a b", "a\n", "a\u{0}", "\u{2028}", "\u{feff}"]),
        Limit("zone", accepted: ["", name64], rejected: [name64 + "n", "a b", "a\t"]),
        Limit("weight", accepted: ["1", "10000"], rejected: ["0", "10001", "1.5", "-1", ""]),
        Limit("join", accepted: ["auto", "manual"], rejected: ["", "Manual", "on"]),
        Limit("replace", accepted: ["n", name64], rejected: ["", name64 + "n", "a b"]),
        Limit("cluster", accepted: ["c", name64], rejected: ["", name64 + "n", "a b"]),
        Limit("partitions", accepted: ["1", "2", "65536"], rejected: ["0", "3", "1000", "131072", "-2", ""]),
        Limit("replicas", accepted: ["1", "16"], rejected: ["0", "17", "three"]),
        Limit("hash", accepted: ["murmur3", "md5"], rejected: ["sha1", "MD5"]),
        Limit("evict-after", accepted: ["5s", "365d", "never"], rejected: ["4999ms", "366d", "60"]),
        Limit(
            "data-dir", accepted: ["a b", "/", "ü"],
            rejected: ["", "a\u{0}b", "a\n", String(repeating: "p", count: 4_097)]),
        Limit("engine", accepted: ["log", "memory"], rejected: words + ["rocksdb", "leveldb"]),
        Limit("durability", accepted: ["sync", "interval", "none"], rejected: words + ["always"]),
        Limit(
            "disk-reserve", accepted: ["4MiB", "4194304", "1024GiB"],
            rejected: ["0", "4194303", "1025GiB", "5%", "off", ""]),
        Limit("when-full", accepted: ["refuse", "expire-early"], rejected: words + ["on", "expireEarly"]),
        Limit("accept-loss", accepted: ["on", "off"], rejected: words + ["true", "yes"]),
        Limit("hint-limit", accepted: ["0", "100000000"], rejected: ["100000001", "-1", "1k"]),
        Limit("transfer-rate", accepted: ["64KiB", "1024GiB", "unlimited"], rejected: ["0", "65535", "1025GiB"]),
        Limit("transfer-floor", accepted: ["1MiB", "64MiB"], rejected: ["0", "1023KiB", "65MiB"]),
        Limit("compare-every", accepted: ["1s", "365d"], rejected: ["999ms", "366d", "5"]),
        Limit("scrub-every", accepted: ["1s", "365d"], rejected: ["999ms", "366d", "5"]),
        Limit("reap-every", accepted: ["1s", "365d"], rejected: ["999ms", "366d", "5"]),
        Limit("feed-history", accepted: ["1s", "365d"], rejected: ["999ms", "366d", "5"]),
        Limit("trust-disk-after", accepted: ["1s", "1d", "never"], rejected: ["999ms", "2d", "5", "off"]),
        Limit("archive", accepted: ["a", "s3://backups"], rejected: ["", "a\n"]),
        Limit("archive-every", accepted: ["1s", "1d"], rejected: ["0s", "999ms", "2d", "5"]),
        Limit("archive-keep", accepted: ["1s", "3650d"], rejected: ["0s", "3651d", "7"]),
        Limit("archive-key-file", accepted: ["k"], rejected: ["", "a\n"]),
        Limit(
            "read", accepted: ["1", "16", "quorum", "local", "all", "one"],
            rejected: ["0", "17", "01", "+1", "two", "", "ONE"]),
        Limit(
            "write", accepted: ["1", "16", "quorum", "local", "all", "one"],
            rejected: ["0", "17", "-1", "majority", ""]),
        Limit("hedging", accepted: ["on", "off"], rejected: words + ["true", "yes"]),
        Limit(
            "timeout", accepted: ["1ms", "60s", "1m", "60000ms"],
            rejected: ["0", "1", "5", "0s", "61s", "2m", "1.5s", "s", "5sec", "-1s", "1d", "1 s", "1m30s", ""]),
        Limit(
            "max-value-size", accepted: ["1", "7MiB", "7340032", "7168KiB"],
            rejected: ["0", "7340033", "1GiB", "1MB", "1mib", "1 MiB", "1.5MiB", "9223372036854775807KiB", "KiB"]),
        Limit("redis-strict", accepted: ["on", "off"], rejected: words + ["true"]),
        Limit("redis-multi", accepted: ["atomic", "per-key"], rejected: words + ["perKey"]),
        Limit("redis-outage", accepted: ["codes", "reconnect"], rejected: words + ["on"]),
        Limit("redis-flush", accepted: ["numbered", "all"], rejected: words + ["on"]),
        Limit("script-time-limit", accepted: ["10ms", "1m"], rejected: ["9ms", "61s", "5", "never"]),
        Limit("redis-atomic-value-size", accepted: ["1", "32MiB", "auto"], rejected: ["0", "33MiB"]),
        Limit("redis-atomic-time-limit", accepted: ["10ms", "5m"], rejected: ["9ms", "301s"]),
        Limit("invocation-ids", accepted: ["trust", "ignore"], rejected: words + ["on"]),
        Limit("table-shards", accepted: ["1", "2", "256"], rejected: ["0", "3", "512"]),
        Limit("disks-are-encrypted", accepted: ["true", "false", "on", "off"], rejected: ["yes", "1"]),
        Limit(
            "allow-origin", accepted: ["http://a", "https://a.example:8443", "http://[::1]:3000", "http://127.0.0.1"],
            rejected: [
                "", "*", "null", "a.example", "ftp://a", "https://", "https://a/", "https://a/b", "http://::1",
                "http:a",
            ]),
        Limit("allow-host", accepted: ["a.example", "b"], rejected: hosts),
        Limit("event-loops", accepted: ["1", "64"], rejected: ["0", "65", "auto"]),
        Limit("memory-limit", accepted: ["32MiB", "1024GiB"], rejected: ["0", "31MiB", "much"]),
        Limit(
            "log-level", accepted: ["trace", "debug", "info", "notice", "warning", "error", "critical"],
            rejected: ["", "warn", "INFO", "fatal"]),
        Limit("log-format", accepted: ["text", "json"], rejected: ["", "JSON", "logfmt"]),
        Limit(
            "trace", accepted: ["off", "requested", "0.0001", "0.5", "1"],
            rejected: ["", "on", "0", "0.00001", "1.5", "-0.5", "1e-2", "nan", "5%"]),
        Limit("trace-limit", accepted: ["1", "10000"], rejected: ["0", "10001"]),
        Limit(
            "otlp-endpoint", accepted: ["http://localhost:4318", "http://[::1]:80"],
            rejected: ["", "localhost:4318", "http://localhost", "https://a:4318", "http://a:4318/v1/traces"]),
    ]

    @Test func `every supported setting has a row in this test`() {
        #expect(Self.limits.map(\.key) == Sample.all.map(\.key))
    }

    @Test func `a limit that was set for all ports holds at the atomic one, unless that has its own`() throws {
        let shared = ["max-value-size": ["1MiB"], "script-time-limit": ["2s"]]
        let inherited = try load(shared).server
        #expect(inherited.atomicValueByteLimit == 1 << 20 && inherited.atomicTimeLimit == .seconds(2))
        let own = try load(shared, file: "redis-atomic-value-size: auto\nredis-atomic-time-limit: 9s").server
        #expect(own.atomicValueByteLimit == nil && own.atomicTimeLimit == .seconds(9))
    }

    @Test(arguments: ["https://me:hidden@localhost/a", "s3://me:hidden@backups/a"])
    func `a wrong place is rejected without its password`(_ place: String) throws {
        let message = try #require(refusal(variables: ["TOYSTORE_ARCHIVE": place]))
        #expect(message.contains("TOYSTORE_ARCHIVE") && !message.contains("hidden"), "\(message)")
    }

    @Test(arguments: limits)
    func `values at the limits are accepted, and values beyond them are rejected`(_ limit: Limit) throws {
        for text in limit.accepted {
            #expect(refusal([limit.key: [text]]) == nil)
        }
        for text in limit.rejected {
            let message = try #require(refusal([limit.key: [text]]), "\(text) was accepted")
            #expect(message.hasPrefix("--\(limit.key): "))
            #expect(!message.contains("\n"))
        }
    }

    @Test func `the message about an invalid value quotes it and lists what is allowed`() {
        #expect(refusal(["port": ["70000"]]) == #"--port: "70000" is not allowed: a number from 1 to 65535"#)
        #expect(
            refusal(variables: ["TOYSTORE_PARTITIONS": "1000"])
                == #"TOYSTORE_PARTITIONS: "1000" is not allowed: a power of two from 1 to 65536"#)
        #expect(
            refusal(file: "\nengine: leveldb\n") == #"node.yaml:2: engine: "leveldb" is not allowed: log, memory"#)
        #expect(
            refusal(["timeout": ["5"]])
                == #"--timeout: "5" is not allowed: 1ms to 1m, with the unit: ms, s, m, h or d"#)
        #expect(
            refusal(["max-value-size": ["8MiB"]])
                == #"--max-value-size: "8MiB" is not allowed: 1 to 7MiB, in bytes or with KiB, MiB or GiB"#)
        let long = refusal(["weight": ["\u{1b}[2J" + String(repeating: "9", count: 1_000)]])
        #expect(long?.contains("\u{1b}") == false)
        #expect((long?.utf8.count ?? .max) < 200)
    }

    @Test(arguments: ["gossip-key", "auth"])
    func `a security setting that does not exist is rejected, and not ignored`(_ key: String) {
        #expect(refusal([key: ["file"]])?.hasPrefix("--\(key): there is no such setting") == true)
        #expect(refusal(file: "\(key): file")?.hasPrefix("node.yaml:1: \(key): there is no such setting") == true)
    }

    #if TLS
    @Test func `a secret that cannot be read is reported with the place that names it`() throws {
        let configuration = try load(file: "secret-file: /no/such/secret\n")
        let failure = #expect(throws: ConfigurationFailure.self) { try configuration.checkSecurityFiles() }
        #expect(failure?.description.hasPrefix("node.yaml:1: secret-file: ") == true)
    }

    @Test func `a certificate needs its key and a secret`() {
        #expect(refusal(["tls-cert": ["c"], "tls-key": ["k"]])?.contains("needs --secret-file too") == true)
        #expect(refusal(["secret-file": ["s"], "tls-cert": ["c"]])?.contains("both --tls-cert and --tls-key") == true)
        #expect(refusal(["secret-file": ["s"], "tls-cert": ["c"], "tls-key": ["k"]]) == nil)
    }

    @Test func `plaintext is only kept beside a secret`() {
        #expect(refusal(["keep-plaintext": ["on"]])?.contains("--secret-file") == true)
        #expect(refusal(["keep-plaintext": ["on"], "secret-file": ["s"]]) == nil)
    }

    @Test func `the variable of the secret can be none, but not empty`() throws {
        #expect(
            try load(variables: ["TOYSTORE_SECRET_FILE": "none"], file: "secret-file: s\n").server.secretFile == nil)
        #expect(throws: ConfigurationFailure.self) { try load(variables: ["TOYSTORE_SECRET_FILE": ""]) }
    }

    @Test func `an older version of TLS needs a secret, and is 1.2`() throws {
        #expect(refusal(["tls-min-version": ["1.2"]])?.contains("without --secret-file") == true)
        #expect(refusal(["secret-file": ["s"], "tls-min-version": ["1.1"]])?.contains("1.2, 1.3") == true)
        for configuration in [
            try load(["secret-file": ["s"], "tls-min-version": ["1.2"]]),
            try load(variables: ["TOYSTORE_SECRET_FILE": "s", "TOYSTORE_TLS_MIN_VERSION": "1.2"]),
            try load(file: "secret-file: s\ntls-min-version: 1.2\n"),
        ] {
            #expect(configuration.yaml.hasSuffix("tls-min-version: \"1.2\"\n"))
        }
    }
    #else
    @Test(arguments: ["secret-file", "tls-cert", "tls-key", "tls-ca"])
    func `a build without TLS rejects its settings`(_ key: String) {
        #expect(refusal([key: ["file"]])?.hasPrefix("--\(key): this build does not support TLS") == true)
    }
    #endif

    @Test func `the variables of the command line do not disturb a node`() {
        #expect(refusal(variables: ["TOYSTORE_TOKEN": "toy_1", "TOYSTORE_TLS_CA": "ca.pem"]) == nil)
    }

    @Test func `an unsupported engine has its own message`() {
        #expect(
            refusal(["engine": ["rocksdb"]])
                == "--engine: this build does not have the engine rocksdb, only: log, memory")
        #expect(
            refusal(["engine": ["log"]], file: "engine: rocksdb")?.hasPrefix("node.yaml:1: engine: this build") == true)
    }

    // MARK: - Combinations

    @Test func `a Sentinel needs the atomic port`() throws {
        let alone = try load(["redis-sentinel-port": ["26379"]])
        #expect(throws: ConfigurationFailure.self) { try alone.checkSentinel() }
        try load(["redis-sentinel-port": ["26379"], "redis-atomic-port": ["6379"]]).checkSentinel()
    }

    @Test func `listeners do not share a port`() throws {
        #expect(
            refusal(["http-port": ["7402"]])
                == "--http-port: http-port and redis-port are both 7402: choose different ports")
        #expect(
            refusal(["redis-port": ["7400"]])
                == "--redis-port: port and redis-port are both 7400: choose different ports")
        #expect(refusal(["port": ["8080"], "http-port": ["8080"]])?.hasPrefix("--http-port: ") == true)
        #expect(refusal(["port": ["6378"], "http-port": ["6380"]])?.hasPrefix("--http-port: ") == true)
        #expect(try load(["http-port": ["0"], "redis-port": ["0"]]).server.httpPort == 0)
    }

    @Test func `with the highest base ports, the other ports must be set`() throws {
        #expect(
            refusal(["port": ["65535"]])
                == "--port: 65535 is too high for the default of http-port, which is port + 1: use at most 65534, or set http-port"
        )
        #expect(
            refusal(variables: ["TOYSTORE_PORT": "65534"])
                == "TOYSTORE_PORT: 65534 is too high for the default of redis-port, which is port + 2: use at most 65533, or set redis-port"
        )
        #expect(try load(["port": ["65535"], "http-port": ["0"], "redis-port": ["6379"]]).server.respPort == 6379)
    }

    @Test(arguments: ["0.0.0.0", "::", "0", "::0", "0:0:0:0:0:0:0:0"])
    func `an address that stands for all interfaces cannot be advertised`(_ host: String) throws {
        #expect(
            refusal(["host": [host]])
                == "--host: other nodes cannot connect to \(host): set advertise to an address of this host")
        #expect(refusal(["advertise": [host]])?.hasPrefix("--advertise: other nodes cannot connect to") == true)
        let configuration = try load(["host": [host], "advertise": ["10.0.0.1"]])
        #expect(configuration.server.host == host)
        #expect(configuration.server.name == "10.0.0.1-7400")
    }

    @Test func `an address of an IP version on which the node does not listen cannot be advertised`() {
        #expect(
            refusal(["host": ["0.0.0.0"], "advertise": ["fd00:1::2"]])
                == "--advertise: the node cannot be reached at fd00:1::2, because host 0.0.0.0 has the other IP version: set host to :: to listen on both, or advertise another address"
        )
        #expect(refusal(["host": ["fd00:1::2"], "advertise": ["10.0.0.1"]])?.contains("other IP version") == true)
        #expect(refusal(["host": ["0.0.0.0"], "advertise": ["::ffff:10.0.0.1"]]) == nil)
        #expect(refusal(["host": ["fd00:1::2"], "advertise": ["a.example"]]) == nil)
    }

    @Test func `with a very long host, the name must be set`() throws {
        #expect(refusal(["host": [Self.host255]])?.hasPrefix("--host: too long for the default name") == true)
        #expect(try load(["host": [Self.host255], "name": ["short"]]).server.name == "short")
    }

    @Test func `a quorum above the number of replicas is rejected`() throws {
        #expect(
            refusal(["write": ["4"], "replicas": ["3"]])
                == "--write: 4 is more than the number of replicas, 3")
        #expect(refusal(file: "replicas: 1\nread: 2")?.hasPrefix("node.yaml:2: read: 2 is more") == true)
        #expect(try load(["write": ["4"]]).server.write == .count(4))
        #expect(try load(["write": ["all"], "replicas": ["1"]]).server.write == .all)
    }

    @Test func `reads and writes are local each by its own setting`() throws {
        let reading = try load(["read": ["local"], "write": ["all"]]).server
        #expect(reading.read == .local && reading.write == .all)
        let writing = try load(["write": ["local"]]).server
        #expect(writing.read == .quorum && writing.write == .local)
    }

    @Test func `there are at most 64 seeds`() throws {
        let seeds = (1...65).map { "10.0.0.\($0)" }
        #expect(try load(["seed": Array(seeds.prefix(64))]).server.seeds.count == 64)
        #expect(refusal(["seed": seeds]) == #"--seed: "65 seeds" is not allowed: at most 64"#)
    }
}

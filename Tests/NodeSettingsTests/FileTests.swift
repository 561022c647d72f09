import NodeRuntime
import NodeSettings
import StateMachines
import Testing

@Suite struct FileTests {
    @Test(arguments: ["", "\n\n", "# nothing\n", "---\n", "--- ~\n", "null", "{}", "\u{feff}"])
    func `an empty file has no effect`(_ text: String) throws {
        #expect(try load(file: text) == load())
    }

    @Test func `values are read as text`() throws {
        let configuration = try load(
            file: """
                # A node.
                port: 8000        # the base
                zone: no
                name: "1e3"
                cluster: 'it''s'
                data-dir: >-
                  /var/lib/toystore
                seed:
                  - 10.0.0.1
                  - "[::1]:7500"
                timeout: 5s
                """)
        #expect(configuration.server.port == 8000)
        #expect(configuration.server.zone == "no")
        #expect(configuration.server.name == "1e3")
        #expect(configuration.server.cluster == "it's")
        #expect(configuration.server.dataDirectory == "/var/lib/toystore")
        #expect(configuration.server.seeds.map(\.description) == ["10.0.0.1:7400", "[::1]:7500"])
        #expect(try load(file: "{port: 8000}\r\n").server.port == 8000)
        #expect(try load(file: "zone: &z blue\ncluster: *z\n").server.cluster == "blue")
        #expect(try load(file: "zone: ''").server.zone == "")
    }

    @Test(arguments: [
        ("port: 1\nhost: a\nport: 2\n", "node.yaml:1: port: appears more than once"),
        ("a: {b: 1, b: 2}", "node.yaml:1: b: appears more than once"),
        ("host: a\n\tport: 1\n", "node.yaml:2: not valid YAML: the line is indented with a tab; use spaces"),
        ("seed:\r\n\t- a\r\n", "node.yaml:2: not valid YAML: the line is indented with a tab; use spaces"),
        ("```yaml\nport: 1\n```\n", "node.yaml:1: not valid YAML: remove the lines with ```, which belong to Markdown"),
        (
            "host: a\nport:\u{a0}1\nzone: b\n",
            "node.yaml:2: the line has a no-break space, which YAML does not take for a space; type the line again"
        ),
        (
            "port\u{200b}: 1\n",
            "node.yaml:1: the line has a zero width space, which YAML does not take for a space; type the line again"
        ),
        ("# a\u{a0}b\nprot: 1\n", "node.yaml:2: prot: there is no such setting; did you mean port?"),
        ("host: [a\n", "node.yaml:2: not valid YAML: did not find expected ',' or ']'"),
        ("host: 'a\n", "node.yaml:2: not valid YAML: found unexpected end of stream"),
        ("host: *a\n", "node.yaml:1: not valid YAML: found undefined alias"),
        ("host: a\nzone: \u{1}\n", "node.yaml:2: not valid YAML: control characters are not allowed"),
        (
            "host: a\n---\nhost: b\n",
            "node.yaml:2: a second document begins here; remove the line ---, and keep each key once"
        ),
        ("- host\n", "node.yaml:1: a configuration file consists of lines like key: value"),
        ("\nhost", "node.yaml:2: a configuration file consists of lines like key: value"),
        ("host: a\n[1, 2]: b\n", "node.yaml:2: a key must be a single word"),
        ("host: a\nport:\n", "node.yaml:2: port: has no value; remove it to use the default"),
        ("zone: ~\n", "node.yaml:1: zone: has no value; remove it to use the default"),
        ("port:\n  - 1\n", "node.yaml:2: port: must have a single value"),
        ("port: {a: 1}\n", "node.yaml:1: port: must have a single value"),
        ("seed:\n  - a\n  - [b]\n", "node.yaml:3: seed: must have a list of single values"),
        ("seed:\n  - a\n  -\n", "node.yaml:3: seed: must have a list of single values"),
        (
            "seed:\n  - a\n  - b:0\n",
            #"node.yaml:3: seed: "b:0" is not allowed: HOST, HOST:PORT or [IPV6]:PORT, with a port from 1 to 65535"#
        ),
        ("config: other.yaml\n", "node.yaml:1: config: a configuration file cannot name another one"),
        ("host: a\nconfg: b\n", "node.yaml:2: confg: there is no such setting; did you mean config?"),
    ])
    func `the message about a mistake in a file has its line`(_ text: String, _ expected: String) {
        #expect(refusal(file: text) == expected)
    }

    @Test func `arbitrary bytes in a file never crash the node`() {
        let file = """
            port: 8000
            "zone": 'a'
            seed: [a, &x "b:1", *x]
            data-dir: |
              d
            ? name
            : !!str n
            """
        for seed in UInt64(0)..<3_000 {
            var generator = SeededGenerator(seed: seed)
            var bytes = Array(file.utf8)
            for _ in 0..<(1 + generator.below(6)) where !bytes.isEmpty {
                let place = Int(generator.below(UInt64(bytes.count)))
                switch generator.below(4) {
                case 0: bytes[place] = UInt8(truncatingIfNeeded: generator.next())
                case 1: bytes.remove(at: place)
                case 2: bytes.insert(Array("\n\t :-[]{}&*!|>'\"%@`#?,~\\\0".utf8)[Int(generator.below(25))], at: place)
                default: bytes.removeSubrange(place...)
                }
            }
            // Either the file loads, and so does the printed configuration, or the failure has a line or a key.
            do throws(ConfigurationFailure) {
                let configuration = try load(file: String(decoding: bytes, as: UTF8.self))
                #expect(try load(file: configuration.yaml) == configuration, "seed \(seed)")
            } catch {
                #expect(error.description.hasPrefix("node.yaml:"), "seed \(seed): \(error)")
            }
        }
    }

    @Test(arguments: ["[", "{a: ", "- "])
    func `deep nesting is rejected`(_ level: String) {
        #expect(
            refusal(file: "host:\n  " + String(repeating: level, count: 5_000))
                == "node.yaml:2: lists or mappings are nested too deeply; a setting has a single value, or a list of them"
        )
    }

    @Test(arguments: ["\n", "\r\n", "\r", " \t\n\n", "\r\n\u{feff}"])
    func `line ends and byte order marks make no difference`(_ end: String) throws {
        let text = ["\u{feff}port:\t8000", "seed:", "  - a", "zone: b", ""].joined(separator: end)
        #expect(try load(file: text) == load(["port": ["8000"], "seed": ["a"], "zone": ["b"]]))
    }
}

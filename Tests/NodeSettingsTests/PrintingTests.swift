import NodeSettings
import StateMachines
import Testing

@Suite struct PrintingTests {
    private let unsetSecurity =
        "# secret-file: none\ninsecure: \"off\"\nkeep-plaintext: \"off\"\n# tls-cert: derived from the secret\n"
        + "# tls-key: none\n# tls-ca: none\ntls-min-version: \"1.3\""

    @Test func `the defaults are printed like this`() throws {
        #expect(
            try load().yaml == """
                host: "127.0.0.1"
                advertise: "127.0.0.1"
                port: 7400
                http-port: 7401
                redis-port: 7402
                # redis-atomic-port: none
                # redis-sentinel-port: none
                redis-sentinel-name: mymaster
                # redis-advertise: none
                seed: []
                # expect: none
                name: "127.0.0.1-7400"
                zone: ""
                weight: 100
                join: auto
                # replace: none
                cluster: toystore
                # partitions: 1024, or as in the cluster that the node joins
                # replicas: 3, or as in the cluster that the node joins
                # hash: murmur3, or as in the cluster that the node joins
                evict-after: never
                data-dir: toystore-data/127.0.0.1-7400
                engine: log
                durability: sync
                # disk-reserve: 1/32 of the disk, from 4MiB to 256MiB
                when-full: refuse
                accept-loss: "off"
                hint-limit: 1000000
                transfer-rate: unlimited
                transfer-floor: "2MiB"
                compare-every: "1m"
                scrub-every: "7d"
                reap-every: "20s"
                feed-history: "15m"
                trust-disk-after: "10s"
                # archive: none
                archive-every: "10s"
                archive-keep: "7d"
                # archive-key-file: none
                read: quorum
                write: quorum
                hedging: "on"
                timeout: "5s"
                max-value-size: "1MiB"
                redis-strict: "off"
                redis-multi: atomic
                redis-outage: codes
                redis-flush: numbered
                script-time-limit: "2s"
                redis-atomic-value-size: auto
                redis-atomic-time-limit: "1m"
                invocation-ids: trust
                table-shards: 64
                disks-are-encrypted: "off"
                allow-origin: []
                allow-host: []
                # event-loops: one fewer than the usable cores
                # memory-limit: that of the cgroup, of ulimit, or of the machine
                log-level: info
                log-format: text
                trace: requested
                trace-limit: 10
                # otlp-endpoint: none
                \(unsetSecurity)

                """)
    }

    @Test func `a configuration with all settings is printed like this`() throws {
        let flags = Dictionary(uniqueKeysWithValues: Sample.all.map { ($0.key, [$0.first]) })
        #expect(
            try load(flags).yaml == """
                host: "10.0.0.1"
                advertise: a.example
                port: 8000
                http-port: 80
                redis-port: 0
                redis-atomic-port: 6380
                redis-sentinel-port: 26379
                redis-sentinel-name: jobs
                redis-advertise: "a.example:6379"
                seed:
                  - "10.0.0.9:7400"
                expect: 3
                name: left
                zone: north
                weight: 1
                join: manual
                replace: n4
                cluster: blue
                partitions: 64
                replicas: 5
                hash: md5
                evict-after: "2h"
                data-dir: "/var/lib/toystore"
                engine: memory
                durability: interval
                disk-reserve: "64MiB"
                when-full: expire-early
                accept-loss: "on"
                hint-limit: 0
                transfer-rate: "20MiB"
                transfer-floor: "8MiB"
                compare-every: "10s"
                scrub-every: "1h"
                reap-every: "5m"
                feed-history: "1h"
                trust-disk-after: never
                archive: "s3://backups/shop"
                archive-every: "1m"
                archive-keep: "1h"
                archive-key-file: key
                read: one
                write: 2
                hedging: "off"
                timeout: "250ms"
                max-value-size: "512KiB"
                redis-strict: "on"
                redis-multi: per-key
                redis-outage: reconnect
                redis-flush: all
                script-time-limit: "200ms"
                redis-atomic-value-size: "9MiB"
                redis-atomic-time-limit: "9s"
                invocation-ids: ignore
                table-shards: 4
                disks-are-encrypted: "on"
                allow-origin:
                  - "https://a.example"
                allow-host:
                  - a.example
                event-loops: 3
                memory-limit: "2GiB"
                log-level: debug
                log-format: json
                trace: "0.25"
                trace-limit: 500
                otlp-endpoint: "http://a.example:4318"
                \(unsetSecurity)

                """)
    }

    @Test func `the printed configuration loads as the same configuration`() throws {
        let pieces = [
            "a", "é", "\"", "\\", "'", ":", "#", "- ", "~", "null", "1", "on", "{", "%", "🐘", "=", ",", "&", "*", "!",
            "/",
        ]
        for seed in UInt64(0)..<500 {
            var generator = SeededGenerator(seed: seed)
            func text(_ most: UInt64) -> String {
                (0...generator.below(most)).map { _ in pieces[Int(generator.below(UInt64(pieces.count)))] }.joined()
            }
            func name() -> String { text(5).filter { $0 != " " } }
            var flags: [String: [String]] = [
                "name": [name()], "zone": [name()], "cluster": [name()], "data-dir": [text(20)],
                "port": [String(1 + generator.below(60_000))], "timeout": ["\(1 + generator.below(60_000))ms"],
                "max-value-size": [String(1 + generator.below(7 << 20))],
            ]
            for sample in Sample.all where generator.chance(1, in: 3) && flags[sample.key] == nil {
                flags[sample.key] = [generator.chance(1, in: 2) ? sample.first : sample.second]
            }
            flags["http-port"] = ["0"]
            flags["redis-port"] = ["0"]
            let configuration = try load(flags)
            #expect(try load(file: configuration.yaml) == configuration, "seed \(seed)")
        }
    }
}

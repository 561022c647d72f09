import ClusterMessages
import FoundationEssentials
import NodeControl
import ProcessOutput
import Testing

@testable import CommandSupport
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct ClusterVerbTests {
    private func member(
        _ id: String, name: String, owned: Int, state: String = "up", reachable: Bool = true, bytes: Int = 1536
    ) -> MemberStatus {
        MemberStatus(
            id: id, name: name, address: "\(name):7400", http: "", zone: "", weight: 100, state: state,
            reachable: reachable, partitionsOwned: owned, partitionsHeld: owned, answered: reachable,
            keys: reachable ? 1234567 : 0, bytes: bytes,
            hintsPending: 0, version: "1.0")
    }

    private func status(transfers: [TransferStatus] = []) -> ClusterStatus {
        ClusterStatus(
            cluster: "toys", epoch: 9, partitions: 4, replicas: 2, self: "a",
            members: [
                member("a", name: "ann", owned: 4), member("b", name: "bo", owned: 3, reachable: false),
                member("c", name: "cleo", owned: 0, state: "left", bytes: 0),
            ],
            transfers: transfers)
    }

    @Test func `status says once that a site is cut off, and how far each is behind`() async throws {
        var status = status()
        (status.members[0].zone, status.members[1].zone) = ("east", "west")
        status.members[0].problems = [HealthProblem(.quorum, "no majority")]
        var east = SiteStatus(name: "east", reachable: true, localQuorum: true)
        var west = SiteStatus(name: "west", reachable: false, localQuorum: false)
        (east.allReported, west.pendingWrites, west.behindSeconds, west.predatesRestart) = (false, 30, 200, true)
        status.sites = [east, west]
        status.problems = ClusterHealth.problems(in: status)
        try await StoringNode.run(json: status.json) { node in
            let shown = await node.toystore("status", "--check")
            #expect(shown.status == .no)
            #expect(
                shown.text.hasSuffix(
                    """
                    the site west cannot be reached; plain keys are still served with local quorums: check the link; \
                    the sites catch up by themselves once it is back
                    no majority

                    SITE  STATE        WRITES WAITING             BEHIND
                    east  up                  unknown            unknown
                    west  unreachable     at least 30  at least 3 m 20 s

                    """))
        }
    }

    @Test func `status is a table of members and transfers`() async throws {
        let transfers = [("b", "a"), ("a", "b")].map { from, to in
            TransferStatus(
                partition: 0, from: from, to: to, bytes: 1 << 20, bytesTotal: 4 << 20, percent: 25, etaSeconds: 200)
        }
        try await StoringNode.run(json: status(transfers: transfers).json) { node in
            let shown = await node.toystore("status")
            #expect(shown.status == .success)
            #expect(
                shown.text
                    == """
                    cluster toys: 2 members, 1 unreachable, 4 partitions, 2 replicas

                    NAME   ADDRESS   STATE  OWNED  HELD       KEYS    BYTES  HINTS  VERSION
                    ann *  ann:7400  up         4     4  1 234 567  1.5 KiB      0  1.0
                    bo     bo:7400   down       3     3          -        -      -  1.0
                    * answered this request

                    transfers:
                    FROM  TO                BYTES  PERCENT      LEFT
                    ann   bo   1.0 MiB of 4.0 MiB   25.0 %  3 m 20 s
                    bo    ann  1.0 MiB of 4.0 MiB   25.0 %   stalled

                    """)
        }
    }

    @Test func `status can include former members, and check the others`() async throws {
        var status = status()
        status.members[0].freeBytes = 3 << 30
        status.problems = ClusterHealth.problems(in: status)
        try await StoringNode.run(json: status.json) { node in
            let wide = await node.toystore("status", "--wide")
            #expect(wide.text.contains("  left  ") && wide.text.contains(#/  VERSION  ZONE  ID\n/#))
            #expect(wide.text.contains("\nfree on disk, beside the reserve: ann 3.0 GiB\n"))
            #expect(wide.text.contains("\nepoch 9: the same at nodes that agree on the members"))
            let checked = await node.toystore("status", "--check")
            #expect(checked.status == .no && checked.text.hasPrefix("cluster toys"))
            #expect(checked.complaint == "toystore: bo cannot be reached: start or remove it\n")
        }
    }

    @Test func `the check fails for a member that has just stopped answering`() async throws {
        var status = status()
        status.members[1].reachable = true
        status.problems = ClusterHealth.problems(in: status)
        try await StoringNode.run(json: status.json) { node in
            let checked = await node.toystore("status", "--check")
            #expect(checked.status == .no && checked.complaint == "toystore: no answer from bo\n")
        }
    }

    @Test func `the check fails for each problem that the node names, and the status shows it`() async throws {
        var status = status()
        status.members.removeLast(2)
        status.problems = [HealthProblem(.split, "it is split"), HealthProblem(.reaping, "ann reaps nothing")]
        try await StoringNode.run(json: status.json) { node in
            let checked = await node.toystore("status", "--check")
            #expect(checked.status == .no && checked.complaint == "toystore: it is split\nann reaps nothing\n")
            #expect(await node.toystore("status").text.hasSuffix("request\nit is split\nann reaps nothing\n"))
        }
    }

    @Test func `the check fails if the answer has no list of problems`() async throws {
        try await StoringNode.run(json: status().json) { node in
            let checked = await node.toystore("status", "--check")
            #expect(checked.status == .cannotServe && checked.complaint.contains("has no health check"))
        }
    }

    @Test func `the check passes over an ignored kind, and no other`() async throws {
        var status = status()
        status.problems = [HealthProblem(.archive, "the bucket is away")]
        try await StoringNode.run(json: status.json) { node in
            #expect(await node.toystore("status", "--check", "--ignore", "archive").complaint == "")
            #expect(await node.toystore("status", "--check", "--ignore", "standby").status == .no)
            #expect(await node.toystore("status", "--check", "--ignore", "bucket").status == .usage)
        }
    }

    @Test func `status shows the window of an archive, or the lag of a standby`() {
        var status = status()
        status.archive = ArchiveSummary()
        status.archive?.place = "/a"
        status.archive?.window = ArchiveSummary.Window(milliseconds: 0...9000)
        status.archive?.lastPoint = ArchiveSummary.Point(number: 3, time: 9500, whole: false, ageSeconds: 4)
        let lines = """
            archive: /a, last point current 4 s ago, partial
            window: 1970-01-01T00:00:00.000Z to 1970-01-01T00:00:09.000Z
            """
        #expect(StatusReport(status).text(for: Screen()).contains(lines))
        status.archive?.window?.gaps = 1
        #expect(StatusReport(status).text(for: Screen()).contains(lines + ", with gaps"))
        status.archive?.bases = ArchiveSummary.Bases(unfinished: 2, copiedBytes: 3 << 20)
        #expect(StatusReport(status).text(for: Screen()).contains("\nbases: 2 unfinished, 3.0 MiB copied\n"))
        status.standby = StandbySummary()
        status.standby?.lagSeconds = 67
        status.standby?.followerHeard = false
        #expect(StatusReport(status).text(for: Screen()).contains("standby: lag 1 m 7 s, no follower is heard\n"))
    }

    @Test func `status shows the zones if a member has one`() {
        var status = status()
        status.members[0].zone = "north"
        let text = StatusReport(status).text(for: Screen())
        #expect(text.contains("  VERSION  ZONE\n") && text.contains("  1.0      north\n"))
    }

    @Test func `ring shows how evenly the partitions are distributed`() {
        let ring = RingStatus(
            epoch: 9, partitions: 4, replicas: 2, owners: [["a", "b"], ["a", "b"], ["b", "a"], ["a"]])
        #expect(
            RingReport(ring, members: status().members).text(for: Screen())
                == """
                4 partitions, 2 replicas, 2 owners

                NAME  WEIGHT  FIRST  OWNED   SHARE  OF FAIR
                ann      100      3      4  57.1 %    1.143
                bo       100      1      3  42.9 %    0.857

                balance: the fullest member has 1.143 times its fair share
                1 partition has fewer than 2 owners: there are not enough members

                """)
    }

    @Test func `locate prints a tree`() async throws {
        func replica(_ name: String, reachable: Bool = true, holds: Bool) -> KeyLocation.Replica {
            KeyLocation.Replica(id: name, name: name, reachable: reachable, holds: holds)
        }
        let location = KeyLocation(
            key: "cart", token: "12345", partition: 3,
            owners: [replica("ann", holds: true), replica("bo", reachable: false, holds: false)],
            fallbacks: [replica("cleo", holds: false)])
        try await StoringNode.run(json: location.json) { node in
            #expect(
                await node.toystore("locate", "cart").text
                    == """
                    “cart”: token 12345, partition 3
                    ├─ owners
                    │  ├─ 1 ann  reachable    holds the partition
                    │  └─ 2 bo   UNREACHABLE
                    └─ fallbacks
                       └─ 1 cleo  reachable

                    """)
        }
    }

    @Test func `with --json the node's answer is printed unchanged`() async throws {
        try await StoringNode.run(json: "{\"new\":1}") { node in
            for arguments in [["status"], ["ring"], ["locate", "key"]] {
                let shown = await toystoreProgram(arguments + ["--json", "--node", node.address])
                #expect(shown.status == .success && shown.text == "{\"new\":1}\n")
            }
            let shown = await node.toystore("status")
            #expect(shown.status == .cannotServe && shown.text.isEmpty)
        }
    }

    @Test func `an unreachable node ends with 3, and the message says how to name another`() async {
        let shown = await toystoreProgram(["status", "--node", "127.0.0.1:1"])
        #expect(shown.status == .cannotServe)
        #expect(
            shown.complaint.hasPrefix(
                "toystore: cannot get the cluster's status: no node could be reached: 127.0.0.1:1 ("))
        #expect(shown.complaint.hasSuffix("with --node HOST[:PORT] or in TOYSTORE_NODE.\n"))
    }

    @Test func `if a node cannot be reached, the next one is tried`() async throws {
        try await StoringNode.run(json: "{}") { node in
            let listed = await toystoreProgram(
                ["status", "--json"], environment: ["TOYSTORE_NODE": "127.0.0.1:1, \(node.address)"])
            #expect(listed.text == "{}\n")
            let named = await toystoreProgram(
                ["status", "--json", "--node", "127.0.0.1:1", "--node", node.address],
                environment: ["TOYSTORE_NODE": "127.0.0.1:1"])
            #expect(named.text == "{}\n")
        }
    }

    @Test(arguments: [
        ["get"], ["get", "a", "b"], ["frob"], ["get", "k", "--sibling", "0"], ["get", "k", "--latest", "--all"],
        ["get", "k", "--r", "0"], ["get", "k", "--w", "1"], ["get", "k", "--timeout", "soon"], ["put", "k"],
        ["put", "k", "v", "--file", "photo"], ["put", "k", "v", "--ttl", "0"], ["put", "k", "--file", "missing"],
        ["get", "k", "--node", "a:b"], ["get", ""], ["put", "k", "v", "--w", "17"],
        ["put", "k", "v", "--ttl", "99999999999999999999"], ["put", "k", "v", "--ttl", "9999999999999999d"],
    ])
    func `a wrong call ends with 2 and a message`(_ arguments: [String]) async {
        let output = await toystoreProgram(arguments)
        #expect(output.status == .usage)
        #expect(output.text.isEmpty && !output.complaint.isEmpty)
    }

    @Test(arguments: [[], ["--help"], ["help"], ["help", "get"], ["get", "--help"]])
    func `help is printed to the standard output`(_ arguments: [String]) async {
        let output = await toystoreProgram(arguments)
        #expect(output.status == .success && output.complaint.isEmpty)
        #expect(output.text.contains("USAGE: toystore"))
    }

    @Test(arguments: [("cart/7", "“cart/7”"), ("a\\u001b[2J", "“a%1B[2J”")])
    func `explain quotes a key like other commands, without control characters`(key: String, shown: String) throws {
        let json = """
            {"key":"\(key)","token":"1","partition":0,"replicas":[],"versions":[],"quarantinedAt":[],"reapBlockedBy":[]}
            """
        let explanation = try JSONDecoder().decode(KeyExplanation.self, from: Data(json.utf8))
        #expect(ExplanationReport(explanation).line == "\(shown): the copies agree now\n")
    }

    @Test func `explain shows the registers, and tells an earlier register from missing writes`() throws {
        let json = """
            {"key":"lock","token":"1","partition":0,"versions":[],"quarantinedAt":[],"reapBlockedBy":["n2"],"replicas":[
            {"name":"n1","role":"owner","state":"current","versions":[],"hintsFor":[],"register":{"promise":"0.2.ab.7",
            "vote":"0.1.ab.6+0","hasVoted":false,"hidden":[{"dot":"a/1:1","kind":"value","bytes":4,"writtenMilliseconds":1}]}},
            {"name":"n2","role":"owner","state":"current","versions":[],"hintsFor":[],"isRegisterBehind":true}]}
            """
        let explanation = try JSONDecoder().decode(KeyExplanation.self, from: Data(json.utf8))
        #expect(
            ExplanationReport(explanation).text(for: Screen()) == """
                “lock”, partition 0: no value, only a register

                NAME  ROLE   COPY     VERSION  WRITTEN  DOT
                n1    owner  current  –
                n2    owner  current  –

                NAME  PROMISE   VOTE        VOTED  HIDES
                n1    0.2.ab.7  0.1.ab.6+0  no     4 B (a/1:1)

                n2 has all versions, but not the latest register
                its tombstone is not reaped yet because of n2

                """)
    }

    @Test func `quantities are formatted well where the unit changes`() {
        #expect([0, 999, 1000, 1_234_567].map(Quantity.count) == ["0", "999", "1 000", "1 234 567"])
        #expect(
            [0, 1023, 1024, 1536, 1_048_575, 1 << 20, .max].map(Quantity.bytes) == [
                "0 B", "1023 B", "1.0 KiB", "1.5 KiB", "1.0 MiB", "1.0 MiB", "16.0 EiB",
            ])
        #expect(
            [-1, 0, 0.2, 59.5, 61, 3600, 90_000, .infinity, .nan].map(Quantity.seconds) == [
                "0 s", "0 s", "1 s", "1 m", "1 m 1 s", "1 h", "1 d 1 h", "0 s", "0 s",
            ])
        #expect([0, 0.005, 1.995, 99.99].map { Quantity.decimal($0, digits: 2) } == ["0.00", "0.01", "2.00", "99.99"])
    }
}

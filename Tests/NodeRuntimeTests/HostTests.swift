import Gossip
import NIOCore
import NodeRequests
import RPC
import StateMachines
import Storage
import Testing

@testable import NodeRuntime

@Suite("What a node finds out about its host") struct HostTests {
    private static let unified = [
        "/proc/self/status": "Name:\tnode\nCpus_allowed:\tffffffff,ffffffff\nCpus_allowed_list:\t0-63\n",
        "/proc/self/cgroup": "0::/system.slice/node.service\n",
        "/proc/self/mountinfo": "1 0 8:1 / / rw - ext4 /dev/sda rw\n2 1 0:2 / /cg rw shared:4 - cgroup2 cgroup2 rw\n",
        "/cg/system.slice/cpu.max": "max 100000\n",
    ]
    private static let container = [
        "/proc/self/cgroup": "5:cpuset:/other\n4:cpu,cpuacct:/docker/a/b\n0::/\n",
        "/proc/self/mountinfo": "2 1 0:2 /docker/a /cg/cpu rw - cgroup cgroup rw,cpu,cpuacct\n",
        "/cg/cpu/cpu.cfs_period_us": "100000\n", "/cg/cpu/b/cpu.cfs_period_us": "100000\n",
        "/cg/cpu/b/cpu.cfs_quota_us": "-1\n",
    ]

    @Test func `the cores are limited by the affinity, and by the quotas of the cgroup and its ancestors`() {
        func cores(_ base: [String: String], _ files: [String: String] = [:]) -> Int {
            UsableCores(files: SystemFiles { files[$0] ?? base[$0] }).count(atMost: 48)
        }
        #expect(cores([:]) == 48 && cores(Self.unified) == 48 && cores(Self.container) == 48)
        #expect(cores(Self.unified, ["/proc/self/status": "Cpus_allowed:\t00000001,0000000a\n"]) == 3)
        #expect(cores(Self.unified, ["/cg/system.slice/node.service/cpu.max": "150000 100000\n"]) == 2)
        #expect(cores(Self.unified, ["/cg/system.slice/cpu.max": "400000 100000\n"]) == 4)
        #expect(cores(Self.unified, ["/cg/cpu.max": "1000 100000\n"]) == 1)
        #expect(cores(Self.unified, ["/cg/user.slice/cpu.max": "1000 100000\n", "/cg/cpu.max": "5 0"]) == 48)
        #expect(cores(Self.container, ["/cg/cpu/cpu.cfs_quota_us": "300000\n"]) == 3)
        #expect(cores(Self.container, ["/cg/cpu/b/cpu.cfs_quota_us": "500000\n"]) == 5)
    }

    @Test func `memory is limited by the setting, the cgroups, the resource limits and the machine`() {
        func memory(given: Int? = nil, _ more: [String: String] = [:]) -> ProcessMemory {
            let files = Self.unified.merging(more) { $1 }.merging([
                "/proc/meminfo": "MemTotal:        4194304 kB\n", "/cg/system.slice/memory.max": "max\n",
                // In pages of 4 KiB: 2 GiB are mapped, 100 MiB anonymous and resident, and 400 MiB data.
                "/proc/self/statm": "524288 125600 100000 5 0 102400 0\n",
            ]) { first, _ in first }
            return ProcessMemory(given: given, files: SystemFiles { files[$0] })
        }
        func limits(data: String = "unlimited", mappings: String = "unlimited") -> [String: String] {
            [
                "/proc/self/limits":
                    "Max data size   \(data)   unlimited   bytes\nMax address space  \(mappings)  1  bytes\n"
            ]
        }
        #expect(memory(limits()).limit?.byteCount == 4 << 30 && memory(limits()).pressure(after: .critical) == .none)
        #expect(memory(["/cg/memory.high": "1000000\n"]).limit?.byteCount == 1_000_000)
        #expect(memory(given: 1 << 30, ["/cg/system.slice/memory.max": "5000\n"]).limit?.byteCount == 5000)
        #expect(
            [134, 133, 115, 114].map { memory(given: $0 << 20).pressure(after: .none) } == [
                .none, .high, .high, .critical,
            ])
        #expect([137, 136].map { memory(given: $0 << 20).pressure(after: .high) } == [.none, .high])
        #expect(memory(limits(data: "\(500 << 20)")).pressure(after: .none) == .high)
        #expect(memory(limits(mappings: "\(2100 << 20)")).pressure(after: .none) == .exhausted)
    }

    @Test func `of the addresses of its name, a node advertises one on which it listens`() {
        let addresses = ["fd00::2", "10.0.0.1", "10.0.0.2"]
        #expect(OwnAddress.choose(among: addresses, boundTo: "0.0.0.0") == "10.0.0.1")
        #expect(OwnAddress.choose(among: addresses, boundTo: "10.0.0.2") == "10.0.0.2")
        #expect(OwnAddress.choose(among: addresses.reversed(), boundTo: "fd00::9") == "fd00::2")
        #expect(OwnAddress.choose(among: ["10.0.0.1"], boundTo: "::") == "10.0.0.1")
        #expect(OwnAddress.choose(among: ["fd00::2"], boundTo: "0.0.0.0") == nil)
    }

    private func state(_ members: KeyValuePairs<String, GossipMember.Status>) throws -> GossipState {
        let updates: [GossipUpdate] = try members.enumerated().map { index, member in
            let address: GossipAddress = try #require(GossipAddress(host: member.key, port: 7400))
            let id: NodeID = NodeID(high: 1, low: UInt64(index))
            return GossipUpdate(
                try #require(GossipMember(id: id, address: address, incarnation: 1, status: member.value)))
        }
        return GossipState(cluster: ClusterTag(rawValue: 1), sender: NodeID(high: 1, low: 0), members: updates)
    }

    @Test func `the gossip reaches seeds whose names are longer than its addresses`() async throws {
        let long = String(repeating: "n", count: GossipAddress.hostByteLimit)
        let names: [String] = ["a", long, long + ".a", long + ".b"]
        let seeds = GossipSeeds(names.map { Endpoint(host: $0, port: 7400) })
        let lookups = NameLookups { name in
            names.firstIndex(of: name).flatMap { try? [SocketAddress(ipAddress: "10.0.0.\($0)", port: 0)] } ?? []
        }
        var reached: [Endpoint] = []
        for address in seeds.addresses {
            reached += try await seeds.endpoints(of: address, for: state([:]), with: lookups)
        }
        #expect(reached == names.indices.map { Endpoint(host: "10.0.0.\($0)", port: 7400) })
    }

    @Test func `the gossip asks the addresses of a name at which it knows no living member`() async throws {
        let seeds = GossipSeeds([Endpoint(host: "all")])
        let lookups = NameLookups { _ in (1...4).compactMap { try? SocketAddress(ipAddress: "10.0.0.\($0)", port: 0) } }
        let known: GossipState = try state(["10.0.0.1": .alive, "10.0.0.2": .alive, "10.0.0.3": .suspect])
        let asked: [Endpoint] = try await seeds.endpoints(of: seeds.addresses[0], for: known, with: lookups)
        #expect(asked.map(\.host).sorted() == ["10.0.0.3", "10.0.0.4"])
    }
}

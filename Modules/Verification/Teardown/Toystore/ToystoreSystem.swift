import ClusterMessages
import Glibc

/// Toystore behind the protocol of Teardown.
package struct ToystoreSystem: SystemUnderTest {
    /// The path of `toystore-node`.
    private let program: String
    private let trustsDisks: Bool
    private let hasAtomicPort: Bool
    private let sites: SiteLayout?

    /// Creates the system. `program` is the path of `toystore-node`; `nil` for the one in the folder of this program.
    /// Without `trustsDisks`, a node that starts waits for all other holders before its votes count.
    package init(program: String?, trustsDisks: Bool = true, hasAtomicPort: Bool = false, sites: SiteLayout? = nil) {
        self.sites = sites
        self.hasAtomicPort = hasAtomicPort
        self.trustsDisks = trustsDisks
        self.program = program ?? OwnProgram.neighbour("toystore-node")
    }

    /// Why the nodes cannot be started, or `nil`.
    package var obstacle: String? {
        // Anybody can "execute" a folder.
        access(program, X_OK) == 0 && access(program + "/", F_OK) != 0
            ? nil
            : "\(program) is not a program: build it with «swift build --product toystore-node», or name another with "
                + "--node"
    }

    static let name: String = "toystore"
    package var name: String { Self.name }
    package var replicas: Int { sites?.replicas ?? 3 }
    package var uses: Set<KeyUse> { Set(KeyUse.allCases) }

    /// All classes, except those after which a database of the atomic port may have lost votes. Unlike a key, a
    /// database cannot be replaced by a new one again and again.
    package var faults: Set<FaultKind> {
        guard sites == nil else { return SiteLayout.faults }
        let losingVotes: [FaultKind] = trustsDisks ? [.clone, .rot, .restoredBackup] : [.clone]
        return Set(FaultKind.allCases).subtracting(hasAtomicPort ? losingVotes : [])
    }

    /// Returns the atomic Redis port of a host.
    static func atomicPort(of host: TestHost) -> Int { host.port + 3 }

    package func command(for host: TestHost, among hosts: [TestHost]) -> NodeCommand {
        var arguments = [
            "--host", host.address, "--port", "\(host.port)", "--name", host.name, "--data-dir",
            "\(host.directory)/data", "--partitions", "64", "--event-loops", "2", "--insecure",
        ]
        for other in hosts where other.index != host.index {
            arguments += ["--seed", "\(other.address):\(other.port)"]
        }
        if hasAtomicPort { arguments += ["--redis-atomic-port", "\(Self.atomicPort(of: host))"] }
        if let sites {
            arguments += ["--replicas", "\(replicas)", "--zone", sites.zone(of: host.index)]
            arguments += ["--read", "local", "--write", "local"]
        }
        if !trustsDisks { arguments += ["--trust-disk-after", "never"] }
        if let member = host.replacedMember { arguments += ["--replace", member] }
        return NodeCommand(program: program, arguments: arguments)
    }

    package func isReady(_ line: String) -> Bool { line.hasPrefix("ready ") }

    package func client(of host: TestHost) -> any SystemClient { ToystoreNodeClient(of: host) }

    package func requestDeparture(of host: TestHost, among hosts: [TestHost]) async -> String? {
        let answer = try? await ToystoreOperator(of: host).stopFormerMember()
        guard answer?.outcome != .applied else { return nil }
        // The member that has applied the change may have lost it with its disk, so the others are asked each time.
        for other in hosts.shuffled() where other.index != host.index {
            guard let status = try? await ToystoreOperator(of: other).status() else { continue }
            guard let member = status.members.first(where: { $0.name == host.name && $0.isPresent }),
                member.state != "leaving"
            else { break }
            do {
                try await ToystoreOperator(of: other).apply(.leave(member.id))
                break
            } catch {
                return "\(error)"
            }
        }
        return answer?.detail ?? "\(host.name) does not answer"
    }

    /// Returns the ID. The name is not reliable, because a clone of the node has published another one.
    package func member(at host: TestHost, among hosts: [TestHost]) async -> String? {
        guard let id = try? await ToystoreOperator(of: host).status().`self` else { return nil }
        for other in hosts where other.index != host.index {
            let status = try? await ToystoreOperator(of: other).status()
            if status?.members.contains(where: { $0.id == id && $0.isPresent }) == true { return id }
        }
        return nil
    }

    package func unfinishedWork(of hosts: [TestHost]) async -> String? {
        for host in hosts {
            guard let status = try? await ToystoreOperator(of: host).status() else {
                return "\(host.name) does not say how the cluster is"
            }
            if let unrest = status.unrest(members: hosts.count) { return "\(unrest), says \(host.name)" }
        }
        guard let sites else { return nil }
        return await disagreement(of: hosts.prefix(sites.count))
    }

    /// Returns a key that differs between the local listings of some hosts. Unlike reads, listings repair nothing.
    private func disagreement(of hosts: ArraySlice<TestHost>) async -> String? {
        var first: [String: Set<String>]?
        for host in hosts {
            guard let values = try? await ToystoreOperator(of: host).localValues() else {
                return "\(host.name) does not list the keys of its site"
            }
            let others: [String: Set<String>] = first ?? values
            if let key = Set(values.keys).union(others.keys).sorted().first(where: { values[$0] != others[$0] }) {
                return "the site of \(host.name) has other values of \(key) than the first site"
            }
            first = values
        }
        return nil
    }
}

import ClusterMessages
import Coordinator
import Foundation
import Testing

@testable import NodeRuntime

@Suite(.timeLimit(.minutes(1))) struct NextStartTests {
    @Test(arguments: ["deleted", "moved", "replaced", "emptied", "cleaned"])
    func `a node whose directory has gone refuses writes, says why, and still reads`(fate: String) async throws {
        let cluster = try await LocalCluster(1)
        let (node, path, files) = (cluster.nodes[0], cluster.folder + "/0", FileManager.default)
        do {
            guard case .written = await node.put("before", "v") else { throw CancellationError() }
            switch fate {
            case "deleted": try files.removeItem(atPath: path)
            case "emptied": try files.removeItem(atPath: path + "/store/MANIFEST")
            case "cleaned":
                for name in try files.contentsOfDirectory(atPath: path + "/store") where name.hasSuffix(".log") {
                    try files.removeItem(atPath: "\(path)/store/\(name)")
                }
            default: try files.moveItem(atPath: path, toPath: path + ".old")
            }
            if fate == "replaced" { try files.copyItem(atPath: path + ".old", toPath: path) }
            while await node.clusterStatus().problems?.contains(where: { $0.message.contains("mounted over") }) != true
            {
                // The watch has its own timer, and sends no event.
                try await Task.sleep(for: .milliseconds(100))
            }
            if case .written = await node.put("later", "v") { Issue.record("a write is acknowledged") }
            #expect(await node.get("before") == ["v"])
        } catch {
            Issue.record(error)
        }
        await cluster.stop()
    }

    @Test func `only a path below a private mount of systemd counts as temporary`() {
        let system = SystemFiles { _ in
            """
            20 1 8:1 / / rw - ext4 /dev/sda1 rw
            21 20 8:1 /var/tmp/systemd-private-1a-toystore-node.service-x/tmp /var/tmp rw - ext4 /dev/sda1 rw
            22 21 8:2 / /var/tmp/disk rw - ext4 /dev/sdb1 rw
            """
        }
        let paths = ["/var/tmp/toystore", "/var/tmp", "/var/tmpfiles", "/var/tmp/disk/toystore", "s3://backups"]
        #expect(paths.map(system.isRemovedBySystemd) == [true, true, false, false, false])
    }
}

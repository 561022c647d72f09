import Logging
import NodeControl
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import NodeRuntime

@Suite struct FormationFilesTests {
    @Test func `a new node sends a promise only once it is on disk`() throws {
        let disk = VirtualFileSystem()
        let directory = try DataDirectory(path: "data", fileSystem: disk)
        let ring = try #require(RingConfiguration(partitions: 8, replicas: 3))
        func member(_ number: UInt64) -> Member {
            Member(
                id: NodeID(high: 0, low: number), name: "n\(number)", host: "10.0.0.\(number)", port: 7400, state: .up,
                holdings: .all(of: 8))
        }
        for isFailing in [true, false] {
            disk.setFaults { _ in isFailing ? .error(code: FileSystemFault.inputOutputCode) : nil }
            let record = FormationRecord(node: member(2).id)
            let runner = ClusterFormationRunner(
                ClusterFormation(expected: 2, configuration: ring, member: member(2), record: record, seed: 1),
                in: directory, observers: NodeObservers())
            let answer = runner.receive(FormationNote(expected: 2, configuration: ring, member: member(1)))
            #expect(answer.promise?.id == (isFailing ? nil : member(1).id))
        }
    }
}

import Causality
import ClusterArchive
import ClusterBackup
import ClusterClient
import Coordinator
import KeyQueries
import NIOCore
import NodeGate
import RPC
import ReplicaSync
import Ring
import Standby
import StateMachines
import TableItems
import Testing

@testable import Toystore

extension ServedNode {
    fileprivate func ask(_ request: ApplyRequest) async throws -> ApplyAnswer {
        let frame = try await rpc(.apply) { request.encode(into: &$0) }
        return try ApplyAnswer(packed: frame.payload)
    }

    fileprivate func advance(to role: ClusterRole) async throws {
        while true {
            let answer = try await ask(role == .standby ? .becomeStandby : .promote)
            if case .failed(let failure) = answer { throw failure }
            if answer == .role(role) { return }
        }
    }

    fileprivate func edit(_ change: (inout StandbyRecord) -> Void) async throws {
        guard case .record(let old) = try await ask(.readRecord) else { throw ApplyFailure(.refused, "no record") }
        var new = old ?? StandbyRecord(archive: 7, place: "here")
        change(&new)
        let answer = try await ask(.swapRecord(old: old, new: new))
        #expect(answer == .record(new))
    }

    /// Gives a key a value, or removes it. All values have the same dot at their source.
    fileprivate func merge(_ text: String?, for key: String, in pass: Int) async throws -> ApplyAnswer {
        let frame = try await rpc(.backup) { BackupRequest(.describe, to: .zero).encode(into: &$0) }
        var payload = frame.payload
        guard case .cluster(let cluster) = try BackupResponse(decoding: &payload) else {
            throw ApplyFailure(.refused, "no description")
        }
        var object = Object()
        if let text {
            object.write(
                .value(ByteBuffer(string: text), contentType: ""), timestamp: HybridTimestamp(milliseconds: 1),
                seeing: .everythingHere, as: ActorID(node: NodeID(high: 1, low: 2), epoch: 1))
        }
        let entry = TransferEntry(key: ByteBuffer(string: key), object: object)
        let request = BackupRequest(.merge([entry], readUnder: nil), to: cluster.reporter)
        return try await ask(.follow(.mergeKeys(request), pass: pass))
    }
}

@Suite(.timeLimit(.minutes(2))) struct StandbyTests {
    @Test func `a standby refuses data, backups and restores at every interface, and nothing else`() async throws {
        let refused: [ClientOperation.Kind] = [
            .get, .put, .delete, .list, .watch, .publish, .subscribe, .backup, .restore,
        ]
        let served = [
            "survey", "ListTables", "ListBackups", "DescribeTable", "DescribeContinuousBackups", "apply readRecord",
            "apply follow", "ListStreams",
        ]
        try await ServedNode.run(members: 2, configure: { _ in }) { node in
            try await node.advance(to: .standby)
            // The calls of tables over HTTP all have this name.
            for visit in Visit.all where visit.name != "POST /" {
                let answer = try await visit.run(node)
                let isRefused =
                    visit.operations.contains { refused.contains($0.kind) }
                    && !served.contains { visit.name.hasPrefix($0) }
                #expect(answer.contains(GateRefusal.standbyReason) == isRefused, "\(visit.name): \(answer.prefix(300))")
            }
            #expect(try await node.http("GET /v1/kv/k").hasPrefix("HTTP/1.1 503 "))
            #expect(try await node.http("GET /readyz?quorum=true").hasPrefix("HTTP/1.1 503 "))
            #expect(try await node.redis("GET k", isAtomic: true).hasPrefix("-REFUSED "))
        }
    }

    @Test func `a promoted cluster has the keys of its last point, and takes plain and atomic writes`() async throws {
        try await ServedNode.run(configure: { _ in }) { node in
            #expect(try await node.ask(.findData) == .names([]))
            try await node.advance(to: .standby)
            try await node.edit { $0.begin(.init(number: 1, time: 1)) }
            for key in ["a", "b", "c"] { #expect(try await node.merge("1", for: key, in: 3) == .merged(.done)) }
            try await node.edit { $0.finish() }
            try await node.edit { $0.begin(.init(number: 2, time: 2)) }
            #expect(try await node.merge("41", for: "a", in: 4) == .merged(.done))
            #expect(try await node.merge(nil, for: "b", in: 4) == .merged(.done))
            let listed = try await node.ask(.follow(.listKeys(RangeRequest()), pass: 4))
            guard case .keys(.range(let page)) = listed else { throw ApplyFailure(.refused, "\(listed)") }
            #expect(page.entries.map { String(buffer: $0.key) } == ["a", "b", "c"])
            #expect(try await node.ask(.findData) != .names([]))
            try await node.edit { $0.finish() }
            try await node.edit { $0.isPromoted = true }
            try await node.advance(to: .promoted)

            #expect(try await node.merge("late", for: "b", in: 4) != .merged(.done))
            #expect(try await node.embedded.increment("a") == 42)
            #expect(try await node.embedded.increment("b") == 1)
            try await node.embedded.put("new", for: "c")
            #expect(try await node.embedded.get("c").values.map(\.text) == ["new"])
            #expect(try await node.redis("INCR k", isAtomic: true).hasPrefix(":1\r\n"))
            #expect(try await node.http("GET /readyz?quorum=true").hasPrefix("HTTP/1.1 200 "))
        }
    }
}

import Causality
import Coordinator
import Foundation
import Histories
import StateMachines
import Testing

@testable import Teardown

/// A record is judged as the run was, even if it was cut off or is not a record.
@Suite final class RunRecordTests {
    private let path = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID()).record").path

    deinit {
        unlink(path)
    }

    private func run(
        respond: @escaping (KeyResponse, Int, Int64) -> (KeyResponse, delay: Int64)? = { response, _, _ in (response, 0)
        }
    ) throws -> RunVerdict {
        var options = RunOptions(seed: 9)
        options.seconds = 5
        options.command = "run it again"
        options.faults = [.kill, .pause]
        options.schedule = .resize
        options.omissions = try #require(FaultOmissions("kill:3,pause:0-7,partition:5-"))
        let plan = [PlannedFault(number: 1, kind: .clock, begin: 5, duration: 6, hosts: [1, 2], parameter: -7)]
        var run = ModelRun(options, uses: Set(KeyUse.allCases), plan: plan)
        // Slow nodes get fewer requests, so a run takes less time.
        run.respond = { response, operation, time in
            respond(response, operation, time).map { ($0, $1 + 200_000_000) }
        }
        return try run.run(record: path)
    }

    @Test func `a record has the verdict of its run`() throws {
        let verdict = try run()
        var record = try RunRecord(path)
        let judged = try record.judged()
        #expect(judged.description == verdict.description)
        #expect(judged.report == verdict.report)
        #expect(judged.isComplete)
        #expect(judged.violation == nil)
    }

    @Test func `a record tells the same story of a broken rule`() throws {
        let verdict = try run { response, operation, _ in
            if operation > 200, case .found = response { return (.absent, 0) }
            return (response, 0)
        }
        #expect(verdict.violation != nil)
        #expect(verdict.report.contains("\n\(Story.mark) ") && verdict.report.contains("again: run it again\n"))
        var record = try RunRecord(path)
        #expect(try record.judged().report == verdict.report)
    }

    @Test func `a record that was cut off is judged as far as it goes`() throws {
        _ = try run()
        let bytes = try Data(contentsOf: URL(fileURLWithPath: path))
        try bytes.prefix(bytes.count / 2).write(to: URL(fileURLWithPath: path))
        var record = try RunRecord(path)
        let judged = try record.judged()
        #expect(record.isCutOff)
        #expect(judged.violation == nil)
        #expect(!judged.isComplete)
        #expect(judged.requests > 0)
    }

    @Test func `other files and other events are refused`() throws {
        try Data("a text".utf8).write(to: URL(fileURLWithPath: path))
        #expect(throws: RunRecordFailure.self) { _ = try RunRecord(self.path) }
        #expect(throws: RunRecordFailure.self) { _ = try RunRecord("/nowhere") }

        _ = try run()
        let description = try RunRecord(path).description
        for event in [
            RunEvent.timer(.turn(client: 1000)), .timer(.giveUp(operation: 1)), .response(.absent, operation: 1),
        ] {
            let recorder = try RunRecorder(path, description)
            recorder.add(event, at: 1)
            recorder.write()
            #expect(throws: RunRecordFailure.self) {
                var record = try RunRecord(self.path)
                _ = try record.judged()
            }
        }
    }

    @Test func `every event can be read again`() throws {
        let events: [RunEvent] = [
            .timer(.turn(client: 3)), .timer(.giveUp(operation: 300)),
            .response(.failed(.unattainable(.pw, required: 4, replicas: 3)), operation: 7),
            .response(.found(Object()), operation: 1 << 40), .started(host: 2, life: .max), .ended(host: 2),
            .ending(host: 3),
            .fault(kind: .rot, number: 4, isBegin: true, text: "bytes of n1 are flipped"),
            .fault(kind: .move, number: 5, isBegin: false, text: ""),
            .usage(host: 1, residentBytes: 1 << 33, processorNanoseconds: 1 << 50), .phase(.audit),
            .broken(.stops, what: "n1 has not ended"), .losses(disks: 2, hasLapse: true), .diskWentBack(host: 1),
            .redis(RedisCall(action: .readAccounts, number: 300, database: 4, node: 2, values: [-7, 7])),
            .redis(RedisCall(action: .push, outcome: .unknown, reason: "unanswered")),
        ]
        for event in events {
            var bytes = ByteBuffer()
            event.encode(into: &bytes)
            var rest = bytes
            let decoded = try RunEvent(decoding: &rest)
            #expect("\(decoded)" == "\(event)")
            var short = bytes.getSlice(at: 0, length: bytes.readableBytes - 1) ?? bytes
            #expect(throws: DecodingFailure.self) { try RunEvent(decoding: &short) }
        }
    }

    @Test func `omissions are written as they are read`() {
        for text in ["kill:3", "kill:3,pause:0-7,partition:5-"] {
            #expect(FaultOmissions(text)?.description == text)
        }
        for text in ["kill", "kill:", "kill:-3", "kill:7-3", "nothing:3", "kill:3,", ""] {
            #expect(FaultOmissions(text) == nil, "\(text)")
        }
        #expect(FaultOmissions("kill:3-")?.contains(9, of: .kill) == true)
        #expect(FaultOmissions("kill:3-")?.contains(2, of: .kill) == false)
        #expect(FaultOmissions("kill:3-")?.contains(9, of: .pause) == false)
    }
}

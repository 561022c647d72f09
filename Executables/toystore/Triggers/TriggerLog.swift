import CommandSupport
import DynamoProtocol
import ProcessOutput
import StateMachines
import TableEngine
import TableTriggers

/// Writes a line for each event of a trigger.
struct TriggerLog: Sendable {
    private typealias Fields = [(String, JSONSlice?)]

    let name: String
    let table: String
    let isJSON: Bool
    let console: Console

    /// Returns a text without the characters that would control a terminal, or begin a line.
    static func legible(_ text: String) -> String {
        text.unicodeScalars.map { scalar in
            scalar.isInvisible || scalar.properties.generalCategory == .control
                ? scalar.escaped(asASCII: true) : String(scalar)
        }.joined()
    }

    func report(_ event: TriggerEvent) {
        let (kind, message, fields): (String, String, Fields) = describe(event)
        guard isJSON else { return console.complain("toystore: \(name): \(Self.legible(message))\n") }
        let common: Fields = [("event", kind), ("trigger", name), ("message", message)].map {
            ($0, JSONSlice(string: $1))
        }
        write(ByteBuffer(string: "\(JSONSlice(members: common + fields))\n"))
    }

    /// Copies the output of a command to where the events are not.
    func copy(_ output: [UInt8]) {
        guard !output.isEmpty else { return }
        if isJSON {
            console.complain(String(decoding: output, as: UTF8.self))
        } else {
            write(ByteBuffer(bytes: output))
        }
    }

    /// A failure ends the process, before the position can pass what was not written.
    private func write(_ bytes: ByteBuffer) {
        do {
            try console.write(bytes)
        } catch {
            ProgramEnd.exit(Program.report(error, asJSON: isJSON, on: console).rawValue, of: "toystore")
        }
    }

    private func describe(_ event: TriggerEvent) -> (kind: String, message: String, fields: Fields) {
        switch event {
        case .waiting(let holder):
            return ("waiting", "waiting, because \(holder) has the lease", [("holder", JSONSlice(string: holder))])
        case .holding(let position):
            return ("running", "reading the stream \(label(position.stream)) of \(table)", fields(position))
        case .progressed(let delivered, let behind, let age):
            let seconds: Int = Int(age.components.seconds)
            let lag: String = behind == 0 ? "" : ", the oldest from \(Quantity.seconds(Double(seconds))) ago"
            let numbers: [(String, Int)] = [
                ("delivered", delivered), ("recordsBehind", behind), ("lagSeconds", seconds),
            ]
            return (
                "progress", "\(delivered) delivered; lag: \(behind) records\(lag)",
                numbers.map { ($0, JSONSlice("\($1)")) }
            )
        case .deliveryFailed(let first, let reason):
            return ("failed", "the function has failed at record \(number(first)): \(reason)", fields(first))
        case .clusterFailed(let reason):
            return ("unavailable", "\(reason). The trigger keeps trying", [])
        case .streamEnded(let stream):
            let message: String = "the stream \(label(stream)) has ended. The trigger waits for the next one"
            return ("streamEnded", message, [("stream", JSONSlice(string: label(stream)))])
        case .skipped(let record):
            let content: JSONSlice = JSONSlice(bytes: record.content)
            let keys: String = content["dynamodb"]?["Keys"]?.description ?? ""
            let message: String =
                "skipped record \(number(record.position)) of \(keys), which has reached --max-attempts"
            return ("skipped", message, fields(record.position) + [("record", content)])
        case .trimmed(let after, let through):
            let message = "skipped records after \(number(after)), which are gone. It goes on after \(number(through))"
            return ("trimmed", message, fields(after) + [("through", JSONSlice(string: number(through)))])
        case .streamForgotten(let after):
            let message: String =
                "the stream \(label(after.stream)) is gone, so any records after \(number(after)) are skipped. "
                + "The trigger waits for the next one"
            return ("streamGone", message, fields(after))
        case .streamChanged(let old, let new):
            let message = "reading the stream \(label(new)). Changes since the end of \(label(old)) may be missing"
            return (
                "streamChanged", message,
                [("stream", new), ("previous", old)].map { ($0, JSONSlice(string: label($1))) }
            )
        }
    }

    private func label(_ stream: UInt64) -> String { StreamARN(StreamName(table: table, label: stream)).label }

    private func number(_ position: TriggerPosition) -> String { SequenceNumber(ofRecordAt: position.record).text }

    private func fields(_ position: TriggerPosition) -> Fields {
        [
            ("stream", JSONSlice(string: label(position.stream))),
            ("sequenceNumber", JSONSlice(string: number(position))),
        ]
    }
}

import Coordinator
import StateMachines

/// The history of a key or a client as text.
package enum Story {
    /// The most operations of a key.
    static let lineLimit = 120
    /// The most operations of a client.
    package static let stepLimit = 24
    /// Stands before the operations that a violation is about.
    package static let mark = "▶"

    /// Returns the beginning of a value.
    package static func text(of bytes: ByteBuffer) -> String {
        let view = bytes.readableBytesView
        let end = view.firstIndex(of: UInt8(ascii: ".")) ?? view.endIndex
        return "\"\(String(decoding: view[..<end].prefix(120), as: UTF8.self))\""
    }

    /// Returns what led to a violation: the last steps of its client, and the operations of its key. Empty if it is not
    /// about a key. `incidents` are what happened to the cluster, in order.
    package static func lines(
        leadingTo violation: Violation, _ history: History, incidents: [(time: Int64, what: String)] = []
    ) -> [String] {
        guard let key = history.keys.firstIndex(where: { $0.name == violation.key }) else { return [] }
        var marked = Set([violation.operation].compactMap(\.self))
        for write in violation.writes where history.keys[key].writes.indices.contains(write) {
            marked.insert(history.keys[key].writes[write].operation)
        }
        return (violation.client.map { lines(ofClient: $0, history) } ?? [])
            + lines(ofKey: key, history, incidents: incidents, marked: marked)
    }

    /// Returns the last operations of a key and all that are marked, with the incidents between them.
    static func lines(
        ofKey key: Int, _ history: History, incidents: [(time: Int64, what: String)] = [], marked: Set<Int> = []
    ) -> [String] {
        let numbers = history.keys[key].operations
        let recent = numbers.suffix(lineLimit)
        let first = recent.first.map { history.operations[$0].began } ?? 0
        var incidents = incidents.drop { $0.time < first }
        var lines: [String] = []
        var omitted = 0
        for (position, number) in numbers.enumerated() {
            guard position >= recent.startIndex || marked.contains(number) else {
                omitted += 1
                continue
            }
            if omitted > 0 {
                lines.append("  (\(omitted) operations)")
                omitted = 0
            }
            let operation = history.operations[number]
            while let incident = incidents.first, incident.time <= operation.began {
                lines.append("  \(Instant(nanoseconds: incident.time)) ── \(incident.what)")
                incidents.removeFirst()
            }
            lines.append("\(marked.contains(number) ? mark : " ") \(line(of: operation, history))")
        }
        return lines
    }

    /// Returns the last operations of a client, of any key.
    package static func lines(ofClient client: Int, _ history: History) -> [String] {
        let steps = history.operations.filter { $0.client == client }.suffix(stepLimit)
        return ["the last \(steps.count) steps of client \(client):"]
            + steps.map { "  \(history.keys[$0.key].name): \(line(of: $0, history))" } + ["the key:"]
    }

    /// Returns one operation.
    package static func line(of operation: Operation, _ history: History) -> String {
        let options = operation.options
        var line =
            "\(Instant(nanoseconds: operation.began)) client \(operation.client) at \(history.nameOfNode(operation.node))"
            + (options.sloppy ? "" : " strictly")
        switch operation.kind {
        case .read:
            line += " reads with R=\(options.read?.description ?? "quorum")"
            if operation.outcome == .done {
                line += " and finds \(name(ofWrites: operation.shown.sorted()))"
            }
        case .write(let number):
            let write = history.keys[operation.key].writes[number]
            line += write.value == nil ? " deletes" : " writes"
            line += " with W=\(options.write?.description ?? "quorum"): write \(number)"
            line += write.isBlind ? " over whatever is there" : " having seen \(numbers(write.past.elements))"
            if let dot = write.dot {
                line += ", \(dot)"
            }
        }
        let end = operation.ended == .max ? "never" : "\(Instant(nanoseconds: operation.ended))"
        line += " → \(operation.outcome) at \(end)"
        if let failure = operation.failure {
            line += " (\(failure))"
        }
        return line
    }

    /// Returns the names of writes, given in ascending order: "write 3", "writes [0–17, 19]" or "nothing".
    static func name(ofWrites numbers: [Int]) -> String {
        switch numbers.count {
        case 0: "nothing"
        case 1: "write \(numbers[0])"
        default: "writes \(Self.numbers(numbers))"
        }
    }

    /// Returns ascending numbers with ranges: `[0–17, 19]`.
    static func numbers(_ all: [Int]) -> String {
        var runs: [ClosedRange<Int>] = []
        for number in all {
            if let last = runs.last, last.upperBound + 1 == number {
                runs[runs.count - 1] = last.lowerBound...number
            } else {
                runs.append(number...number)
            }
        }
        let texts = runs.flatMap { run in
            switch run.count {
            case 1: ["\(run.lowerBound)"]
            case 2: ["\(run.lowerBound)", "\(run.upperBound)"]
            default: ["\(run.lowerBound)–\(run.upperBound)"]
            }
        }
        return "[\(texts.joined(separator: ", "))]"
    }
}

import Glibc
import JSONText
import Logging

/// A line of a log, as text or as a JSON object.
package struct LogLine: Sendable {
    /// The format of a line.
    package enum Format: String, CaseIterable, Sendable {
        /// `2026-12-18T09:30:00.250Z warning n1 [NodeRuntime] member unreachable member=n2`.
        case text
        /// An object with `time` (RFC 3339), `level`, `node`, `module`, `message`, and a field for each value of the
        /// metadata: a number or a boolean if it was given as such, and a string otherwise.
        case json
    }

    /// The time of the event. The line may be written much later.
    let time: timespec
    let level: Logger.Level
    /// The name of the node, or of the program.
    let node: String
    let module: String
    let message: String
    let metadata: Logger.Metadata

    /// Creates a line with the current time.
    package init(
        level: Logger.Level, node: String, module: String, message: String, metadata: Logger.Metadata = [:]
    ) {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        self.init(time: time, level: level, node: node, module: module, message: message, metadata: metadata)
    }

    init(
        time: timespec, level: Logger.Level, node: String, module: String, message: String, metadata: Logger.Metadata
    ) {
        self.time = time
        self.level = level
        self.node = node
        self.module = module
        self.message = message
        self.metadata = metadata
    }

    /// Returns the line with a newline at its end, and no other in it.
    package func bytes(as format: Format) -> [UInt8] {
        switch format {
        case .text: Array(text.utf8)
        case .json: json
        }
    }

    /// The time in UTC, with milliseconds.
    private var timestamp: String {
        var seconds = time.tv_sec
        var parts = tm()
        gmtime_r(&seconds, &parts)
        func padded(_ number: Int, _ width: Int = 2) -> String {
            let digits = String(number)
            return String(repeating: "0", count: max(0, width - digits.count)) + digits
        }
        let day =
            "\(padded(Int(parts.tm_year) + 1900, 4))-\(padded(Int(parts.tm_mon) + 1))-\(padded(Int(parts.tm_mday)))"
        let hour = "\(padded(Int(parts.tm_hour))):\(padded(Int(parts.tm_min))):\(padded(Int(parts.tm_sec)))"
        return "\(day)T\(hour).\(padded(time.tv_nsec / 1_000_000, 3))Z"
    }

    // MARK: - Text

    private var text: String {
        var line = "\(timestamp) \(level) \(node) [\(module)] \(message)"
        for (key, value) in metadata.sorted(by: { $0.key < $1.key }) {
            line += " \(key)=\(value)"
        }
        // Control characters are escaped, so that outside input cannot forge a log line or control a terminal.
        guard line.unicodeScalars.contains(where: { $0.properties.generalCategory == .control }) else {
            return line + "\n"
        }
        var escaped = ""
        for scalar in line.unicodeScalars {
            escaped += scalar.properties.generalCategory == .control ? scalar.escaped(asASCII: false) : String(scalar)
        }
        return escaped + "\n"
    }

    // MARK: - JSON

    /// The names of the fixed fields. If metadata uses one of them, its name gets an underscore at the end.
    private static let commonNames: Set = ["time", "level", "node", "module", "message"]

    private var json: [UInt8] {
        var writer: JSONWriter = JSONWriter(escaping: .log)
        writer.begin("{")
        writer.write("time", .string(timestamp))
        writer.write("level", .string(level.rawValue))
        writer.write("node", .string(node))
        writer.write("module", .string(module))
        writer.write("message", .string(message))
        for (key, value) in metadata.sorted(by: { $0.key < $1.key }) {
            writer.write(Self.commonNames.contains(key) ? key + "_" : key, value)
        }
        writer.end("}")
        return writer.bytes + [UInt8(ascii: "\n")]
    }
}

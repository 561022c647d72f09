import Logging

/// A log handler that writes each event as a line to a ``LineOutput``.
package struct LineLogHandler: LogHandler {
    /// The metadata of every line of the logger.
    package var metadata: Logger.Metadata = [:]
    /// The lowest level that is written.
    package var logLevel: Logger.Level
    /// Whether each line begins with its priority, as systemd's journal reads it (sd-daemon(3)).
    package var marksPriority: Bool = false
    private let node: String
    private let format: LogLine.Format
    private let output: LineOutput

    /// Creates a handler for the events of a node or a program.
    package init(node: String, level: Logger.Level, format: LogLine.Format, output: LineOutput) {
        self.node = node
        logLevel = level
        self.format = format
        self.output = output
    }

    /// One value of the logger's metadata.
    package subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    /// Writes an event. Never blocks.
    package func log(event: LogEvent) {
        var fields = event.metadata.map { metadata.merging($0) { $1 } } ?? metadata
        if let error = event.error {
            fields["error"] = "\(error)"
        }
        let line = LogLine(
            level: event.level, node: node, module: event.source, message: event.message.description, metadata: fields)
        output.write((marksPriority ? event.level.journalMark : []) + line.bytes(as: format))
    }
}

extension Logger.Level {
    package var journalMark: [UInt8] {
        let priority: Int =
            switch self {
            case .critical: 2
            case .error: 3
            case .warning: 4
            case .notice: 5
            case .info: 6
            case .debug, .trace: 7
            }
        return Array("<\(priority)>".utf8)
    }
}

extension LineOutput {
    /// Returns an output for log lines. If lines are lost, it logs their number.
    package static func log(
        to descriptor: OutputDescriptor = .standardError, of node: String, as format: LogLine.Format
    ) -> LineOutput {
        LineOutput(descriptor) { count, obstacle in
            LogLine(
                level: .warning, node: node, module: "ProcessOutput",
                message:
                    "\(count) log line\(count == 1 ? " was" : "s were") lost because the log could not be written: \(obstacle)",
                metadata: ["lost": .stringConvertible(count)]
            ).bytes(as: format)
        }
    }
}

import Glibc
import Logging
import NodeRuntime
import NodeSettings
import ProcessOutput

/// Writes a node's log to standard error, as text or as one JSON object for each line. A log that cannot be written, or
/// whose reader does not read, never delays the node.
package struct NodeLog: Sendable {
    /// Whether the standard error is the stream that systemd has connected to its journal.
    private static let isJournal: Bool = {
        var status = stat()
        guard let stream = getenv("JOURNAL_STREAM"), fstat(STDERR_FILENO, &status) == 0 else { return false }
        return String(cString: stream) == "\(status.st_dev):\(status.st_ino)"
    }()

    /// The node's logger.
    package let logger: Logger
    private let node: String
    private let format: LogLine.Format
    private let output: LineOutput

    /// Sets up logging for the whole process. Call it once.
    package init(_ configuration: DaemonConfiguration) {
        OutputDescriptor.ignoreClosedPipes()
        let node = configuration.server.nodeName(atPort: configuration.server.port)
        let format = configuration.logFormat
        let output = LineOutput.log(of: node, as: format)
        let level = configuration.logLevel
        LoggingSystem.bootstrap { _ in
            var handler = LineLogHandler(node: node, level: level, format: format, output: output)
            handler.marksPriority = Self.isJournal
            return handler
        }
        logger = Logger(label: node)
        self.node = node
        self.format = format
        self.output = output
    }

    /// Writes the line `ready name=…`, or the same as a JSON object, to standard output. It omits what is `nil`. On a
    /// terminal, the welcome follows the text.
    func announce(_ facts: KeyValuePairs<String, Logger.MetadataValue?>, _ welcome: Welcome) async {
        let fields = facts.compactMap { name, value in value.map { (name, $0) } }
        let line =
            switch format {
            case .text: Array("ready \(fields.map { "\($0)=\($1)" }.joined(separator: " "))\n".utf8)
            case .json:
                LogLine(
                    level: .notice, node: node, module: "NodeDaemon", message: "ready",
                    metadata: Dictionary(fields) { $1 }
                ).bytes(as: format)
            }
        let output = LineOutput.log(to: .standardOutput, of: node, as: format)
        output.write(line)
        if format == .text, isatty(STDOUT_FILENO) == 1 { output.write(Array(welcome.text.utf8)) }
        // Another thread writes the line. If the descriptor can be written at all, that takes far less than a second.
        guard (try? await Task.sleep(for: .seconds(1))) != nil else { return }
        if let obstacle = output.obstacle {
            logger.warning("the line “ready” on the standard output cannot be written: \(obstacle); the node serves")
        }
    }

    /// Logs why the node has ended, and writes the rest of the log. Takes a second at most.
    package func end(with failure: (any Error)? = nil) {
        if let failure {
            switch format {
            case .text:
                output.write(
                    (Self.isJournal ? Logger.Level.critical.journalMark : [])
                        + Array("toystore-node: \(failure)\n".utf8))
            case .json: logger.critical("\(failure)")
            }
        }
        output.flush(within: .seconds(1))
    }
}

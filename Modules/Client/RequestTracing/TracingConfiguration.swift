import Tracing

/// Which requests a node traces, and with which tracer.
public struct TracingConfiguration: Sendable {
    /// The requests of clients that are traced.
    public var sampling = TraceSampling.requested
    /// The most requests of clients that are traced in one second. Further ones are served without spans. The limit
    /// does not apply to the requests of the program that embeds the node, or to those of other nodes.
    public var limit = 10
    /// The tracer, or `nil` for the one that the program has bootstrapped before it starts the node.
    public var tracer: (any Tracer)?

    /// Creates a configuration with the defaults.
    public init() {}
}

/// The requests of clients that a node traces.
public enum TraceSampling: Hashable, Sendable {
    /// No request. The node also ignores the trace contexts that other nodes send.
    case off
    /// Those that arrive with a trace context, unless it says that the trace is not sampled.
    case requested
    /// The requested ones, and this fraction of those without a trace context, 0 to 1.
    case fraction(Double)
}

extension TraceSampling: LosslessStringConvertible {
    /// Parses `off`, `requested`, or a decimal fraction from 0.0001 to 1.
    public init?(_ text: String) {
        switch text {
        case "off": self = .off
        case "requested": self = .requested
        default:
            guard text.utf8.allSatisfy("0123456789.".utf8.contains), let fraction = Double(text),
                (0.0001...1).contains(fraction)
            else { return nil }
            self = .fraction(fraction)
        }
    }

    /// The text that ``init(_:)`` parses.
    public var description: String {
        switch self {
        case .off: "off"
        case .requested: "requested"
        case .fraction(let fraction): fraction == 1 ? "1" : "\(fraction)"
        }
    }
}

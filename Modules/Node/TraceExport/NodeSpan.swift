import Synchronization
public import Tracing

/// A span of a ``NodeTracer``. It drops events and links, which the spans of a node do not have.
public final class NodeSpan: Span {
    /// The context of the span's children.
    public let context: ServiceContext
    private let record: Mutex<SpanRecord>
    private let export: @Sendable (SpanRecord) -> Void

    init(_ record: SpanRecord, context: ServiceContext, export: @escaping @Sendable (SpanRecord) -> Void) {
        self.record = Mutex(record)
        self.context = context
        self.export = export
    }

    /// Always `true`.
    public var isRecording: Bool { true }

    /// The name of the span.
    public var operationName: String {
        get { record.withLock { $0.name } }
        set { record.withLock { $0.name = newValue } }
    }

    /// The attributes of the span.
    public var attributes: SpanAttributes {
        get { record.withLock { $0.attributes } }
        set { record.withLock { $0.attributes = newValue } }
    }

    /// Records whether the status is an error.
    public func setStatus(_ status: SpanStatus) {
        record.withLock { $0.isError = status.code == .error }
    }

    /// Sets the status to an error, without the error's text.
    public func recordError<Instant: TracerInstant>(
        _ error: any Error, attributes: SpanAttributes, at instant: @autoclosure () -> Instant
    ) {
        setStatus(SpanStatus(code: .error))
    }

    /// Drops the event.
    public func addEvent(_ event: SpanEvent) {}

    /// Drops the link.
    public func addLink(_ link: SpanLink) {}

    /// Ends the span, and exports it.
    public func end<Instant: TracerInstant>(at instant: @autoclosure () -> Instant) {
        var finished = record.withLock { $0 }
        // The wall clock may have been set back.
        finished.duration = max(instant().nanosecondsSinceEpoch, finished.start) - finished.start
        export(finished)
    }
}

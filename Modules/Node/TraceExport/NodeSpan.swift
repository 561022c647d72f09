import Synchronization
import Tracing

/// A span of a ``NodeTracer``. It drops events and links, which the spans of a node do not have.
package final class NodeSpan: Span {
    /// The context of the span's children.
    package let context: ServiceContext
    private let record: Mutex<SpanRecord>
    private let export: @Sendable (SpanRecord) -> Void

    init(_ record: SpanRecord, context: ServiceContext, export: @escaping @Sendable (SpanRecord) -> Void) {
        self.record = Mutex(record)
        self.context = context
        self.export = export
    }

    /// Always `true`.
    package var isRecording: Bool { true }

    /// The name of the span.
    package var operationName: String {
        get { record.withLock { $0.name } }
        set { record.withLock { $0.name = newValue } }
    }

    /// The attributes of the span.
    package var attributes: SpanAttributes {
        get { record.withLock { $0.attributes } }
        set { record.withLock { $0.attributes = newValue } }
    }

    /// Records whether the status is an error.
    package func setStatus(_ status: SpanStatus) {
        record.withLock { $0.isError = status.code == .error }
    }

    /// Sets the status to an error, without the error's text.
    package func recordError<Instant: TracerInstant>(
        _ error: any Error, attributes: SpanAttributes, at instant: @autoclosure () -> Instant
    ) {
        setStatus(SpanStatus(code: .error))
    }

    /// Drops the event.
    package func addEvent(_ event: SpanEvent) {}

    /// Drops the link.
    package func addLink(_ link: SpanLink) {}

    /// Ends the span, and exports it.
    package func end<Instant: TracerInstant>(at instant: @autoclosure () -> Instant) {
        var finished = record.withLock { $0 }
        // The wall clock may have been set back.
        finished.duration = max(instant().nanosecondsSinceEpoch, finished.start) - finished.start
        export(finished)
    }
}

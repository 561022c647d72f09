import StateMachines
import TableItems

/// The times at which something was restorable, whether or not their points are retired.
package struct RestorableSpan: Equatable, Sendable {
    let first: UInt64
    /// `nil` while it is restorable at the newest point.
    package let last: UInt64?

    /// Returns the span that follows from a new point.
    static func after(_ old: Self?, isRestorable: Bool, at manifest: PointManifest) -> Self? {
        if isRestorable { return Self(first: old?.first ?? manifest.point.time, last: nil) }
        return old.map { Self(first: $0.first, last: $0.last ?? manifest.contents.parentHeldUntil) }
    }
}

struct TableSpan: Equatable, Sendable {
    let table: UInt64
    let span: RestorableSpan

    static func all(in manifest: PointManifest, span: (UInt64, ArchivedPart) -> RestorableSpan?) -> [Self] {
        manifest.parts.compactMap { part -> Self? in
            guard case .table(let id) = part.id, let found = span(id, part) else { return nil }
            return Self(table: id, span: found)
        }
    }
}

extension RestorableSpan: Packable {
    init?(_ window: ClosedRange<UInt64>?, isOpen: Bool) {
        guard let window else { return nil }
        self.init(first: window.lowerBound, last: isOpen ? nil : window.upperBound)
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(first: buffer.unpack(), last: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(first, last) }
}

extension TableSpan: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(table: buffer.unpack(), span: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(table, span) }
}

/// Media types.
enum MediaType {
    static let bytes = "application/octet-stream"
    /// One JSON document in each line.
    static let lines = "application/x-ndjson"
    /// Server-sent events.
    static let events: String = "text/event-stream"

    /// Returns the type of a stored value for a header field. Other APIs accept any text as a type; text that a header
    /// cannot carry is replaced by `application/octet-stream`.
    static func ofStored(_ type: String) -> String {
        type.isEmpty || !type.utf8.allSatisfy(isVisible) || type.first == " " || type.last == " " ? bytes : type
    }

    /// Returns whether a stored type is one of the common ones in which a browser never runs scripts.
    static func isPassive(_ type: String) -> Bool {
        type.isEmpty || type == bytes || type == "application/json" || type == "text/plain"
    }

    private static func isVisible(_ byte: UInt8) -> Bool {
        byte >= UInt8(ascii: " ") && byte != 0x7f || byte == UInt8(ascii: "\t")
    }

    /// Returns whether an `Accept` field prefers JSON to multipart. Without a preference, the response is multipart.
    ///
    /// The higher weight wins; at equal weights the more specific type does, so `application/json, */*` means JSON.
    static func prefersJSON(accept: String?) -> Bool {
        guard let accept else { return false }
        return preference(for: "application", "json", in: accept) > preference(for: "multipart", "mixed", in: accept)
    }

    /// Returns whether an `Accept` field prefers OpenMetrics to the text format of Prometheus, by the same rules.
    static func prefersOpenMetrics(accept: String?) -> Bool {
        guard let accept else { return false }
        return preference(for: "application", "openmetrics-text", in: accept)
            > preference(for: "text", "plain", in: accept)
    }

    /// Returns whether an `Accept` field prefers ``lines`` to one JSON document, by the same rules.
    static func prefersLines(accept: String?) -> Bool {
        guard let accept else { return false }
        return preference(for: "application", "x-ndjson", in: accept)
            > preference(for: "application", "json", in: accept)
    }

    /// Returns whether an `Accept` field prefers ``events`` to one JSON document, by the same rules.
    static func prefersEvents(accept: String?) -> Bool {
        guard let accept else { return false }
        return preference(for: "text", "event-stream", in: accept) > preference(for: "application", "json", in: accept)
    }

    private static func preference(for type: String, _ subtype: String, in accept: String) -> (Double, Int) {
        var best = (weight: 0.0, exactness: 0)
        for range in accept.split(separator: ",") {
            let parts = range.split(separator: ";").map { $0.filter { !$0.isWhitespace }.lowercased() }
            let exactness: Int
            switch parts.first {
            case "\(type)/\(subtype)": exactness = 3
            case "\(type)/*": exactness = 2
            case "*/*": exactness = 1
            default: continue
            }
            guard exactness > best.exactness else { continue }
            let weight = parts.dropFirst().first { $0.hasPrefix("q=") }.map { Double($0.dropFirst(2)) ?? 0 } ?? 1
            best = (weight, exactness)
        }
        return best.weight > 0 ? best : (0, 0)
    }
}

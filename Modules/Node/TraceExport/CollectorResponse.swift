import FoundationEssentials

/// A collector's response to an export.
struct CollectorResponse: Sendable {
    /// The size of a body beyond which it is not read, in bytes.
    static let bodyByteLimit = 64 << 10
    private static let messageLimit = 300

    var status: UInt
    var body: [UInt8] = []

    /// An `ExportTraceServiceResponse` of OpenTelemetry's protocol.
    private struct Document: Decodable {
        var partialSuccess: PartialSuccess
    }

    private struct PartialSuccess: Decodable {
        var rejectedSpans: Count
        var errorMessage: String?
    }

    /// A 64-bit integer, which the protocol allows as a string or as a number.
    private struct Count: Decodable {
        var value: Int

        init(from decoder: any Decoder) throws {
            let container = try decoder.singleValueContainer()
            value = try (try? container.decode(String.self)).flatMap { Int($0) } ?? container.decode(Int.self)
        }
    }

    /// Why spans were lost, or `nil` if the collector has taken all. It reports some losses in the body of a 200 (OTLP,
    /// "Partial Success").
    var reasonForLoss: String? {
        guard (200..<300).contains(status) else { return "it has responded with status \(status)" }
        guard let partial = try? JSONDecoder().decode(Document.self, from: Data(body)).partialSuccess,
            partial.rejectedSpans.value > 0
        else { return nil }
        let message = partial.errorMessage?.prefix(Self.messageLimit) ?? ""
        return "it has rejected \(partial.rejectedSpans.value) of them" + (message.isEmpty ? "" : " (\(message))")
    }
}

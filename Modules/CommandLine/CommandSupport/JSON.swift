import ClusterClient
import FoundationEssentials
import StateMachines

/// The answers that a node gives in JSON.
package enum NodeJSON {
    /// Decodes one. A failure advises to check the releases.
    package static func decode<Value: Decodable>(_ type: Value.Type, from json: ByteBuffer) throws(CommandFailure)
        -> Value
    {
        do {
            return try JSONDecoder().decode(type, from: Data(json.readableBytesView))
        } catch {
            throw CommandFailure(
                .cannotServe,
                "this release of toystore cannot read the node's answer. Make sure that both are of the same release.")
        }
    }
}

extension Console {
    /// Writes a node's JSON unchanged, followed by a newline.
    package func write(json: ByteBuffer) throws(CommandFailure) {
        var line = json
        line.writeString("\n")
        try write(line)
    }
}

extension Encodable {
    /// The value as JSON: indented, with sorted keys and a newline at the end.
    package var json: String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        // Strings and numbers can always be encoded.
        let data = (try? encoder.encode(self)) ?? Data()
        return String(decoding: data, as: UTF8.self) + "\n"
    }

    /// The value as one line of JSON, with sorted keys and a newline at the end.
    package var jsonLine: String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        // Strings and integers can always be encoded.
        return String(decoding: (try? encoder.encode(self)) ?? Data(), as: UTF8.self) + "\n"
    }
}

import ClusterClient
import FoundationEssentials
import StateMachines

extension Verb {
    /// Decodes a node's JSON.
    static func decode<Value: Decodable>(_ type: Value.Type, from json: ByteBuffer) throws(CommandFailure) -> Value {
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
    func write(json: ByteBuffer) throws(CommandFailure) {
        var line = json
        line.writeString("\n")
        try write(line)
    }
}

extension Encodable {
    /// The value as JSON: indented, with sorted keys and a newline at the end.
    var json: String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        // Strings and numbers can always be encoded.
        let data = (try? encoder.encode(self)) ?? Data()
        return String(decoding: data, as: UTF8.self) + "\n"
    }
}

/// The JSON output of a write: its key, and the context that the writer has now.
struct WriteReport: Encodable {
    let key: String?
    /// Instead of `key`, if the key is not text.
    let keyBase64: String?
    let context: String
    /// Whether the write was atomic; `nil` if it had neither a condition nor --atomic.
    let atomic: Bool?

    init(key: Key, context: String, atomic: Bool?) {
        self.key = key.text
        keyBase64 = key.base64
        self.context = context
        self.atomic = atomic
    }
}

import Causality
import Coordinator
import StateMachines

extension PutRequest {
    /// Why commands could not read the value, if it has the media type of a collection; otherwise `nil`.
    package var flawOfCollection: String? {
        if case .value(let bytes, let type) = content { ValueKind(contentType: type).flaw(of: bytes) } else { nil }
    }
}

extension KeyRequest {
    /// The same for the value that it writes.
    package var flawOfCollection: String? {
        switch self {
        case .get:
            return nil
        case .put(let put):
            return put.flawOfCollection
        case .atomic(let command):
            guard case .set(let bytes, let type, _) = command.operation.change else { return nil }
            return ValueKind(contentType: type).flaw(of: bytes)
        }
    }
}

extension ValueKind {
    fileprivate func flaw(of json: ByteBuffer) -> String? {
        let form: String
        switch self {
        case .string, .stream, .unknown: return nil
        case .hash: form = #"an object of strings, such as {"name":"Ada"}"#
        case .list, .set: form = #"an array of strings, such as ["a","b"]"#
        case .sortedSet: form = #"an object of scores, such as {"a":1.5}"#
        }
        do {
            let reader: CollectionReader = try CollectionReader(json, of: self)
            for index in 0..<reader.count {
                if self == .sortedSet, index % 2 == 1 {
                    _ = try reader.score(at: index)
                } else {
                    _ = try reader.string(at: index)
                }
            }
            return nil
        } catch {
            return "the value has the media type of a Redis \(rawValue), so it must be JSON: \(form)"
        }
    }
}

import Causality
import Coordinator
import RedisCommands
import StateMachines
import Testing

@Suite struct MalformedCollectionTests {
    @Test(arguments: [
        (ValueKind.hash, #"{"a":"1",}"#, true), (.hash, #"{"a":1}"#, true), (.hash, #" {"a": "1"} "#, false),
        (.list, #"["\q"]"#, true), (.list, "", true), (.list, "[]", false), (.set, #"["base64url:*"]"#, true),
        (.sortedSet, #"{"a":"x"}"#, true), (.sortedSet, #"{"a":1.5,"b":"inf"}"#, false), (.string, "{", false),
    ])
    func `a plain or an atomic write has a flaw if commands could not read its value`(
        kind: ValueKind, json: String, isMalformed: Bool
    ) {
        let (key, bytes, type) = (
            ByteBuffer(string: "k"), ByteBuffer(string: json), kind.contentType + "; charset=utf-8"
        )
        let plain = KeyRequest.put(PutRequest(key: key, content: .value(bytes, contentType: type)))
        let atomic = KeyRequest.atomic(AtomicCommand(AtomicOperation(.set(bytes, contentType: type, nil)), on: key))
        #expect([plain, atomic].map { $0.flawOfCollection != nil } == [isMalformed, isMalformed])
    }
}

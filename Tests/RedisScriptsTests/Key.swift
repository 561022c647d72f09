import Coordinator
import RedisCommands
import StateMachines

@testable import RedisScripts

/// The key `k`, with an engine that by default has so much time that only its other limits end a script.
final class Key {
    let engine: ScriptEngine
    var value: ProgramState.Value?
    var timeLimit: Duration = .seconds(60)
    var channels: [ByteBuffer]?
    /// What the last script has published.
    private(set) var messages: [String] = []

    init(memory: ScriptMemory = ScriptMemory()) throws {
        engine = try ScriptEngine(memory: memory)
    }

    var text: String? { value.map { String(buffer: $0.bytes) } }

    /// Runs a script in a batch of its own. As a proposer does, it keeps no change if that throws.
    @discardableResult
    func eval(_ source: String, _ arguments: String..., keys: [String] = ["k"], isReadOnly: Bool = false)
        throws(RequestFailure) -> Reply
    {
        var state = ProgramState(value, wall: 1_700_000_000_123, valueByteLimit: 1 << 20)
        let script = script(source, keys: keys, arguments: arguments, isReadOnly: isReadOnly)
        let program = Program([.script(script)], publishingTo: channels)
        let replies = try program.run(on: &state, within: timeLimit, scripts: engine.run)
        value = state.value
        messages = replies.dropFirst().flatMap(Outbox.messages).map { "\($0.channel.excerpt) \($0.payload.excerpt)" }
        return replies[0]
    }

    /// Returns why a script has no effect, or `nil` if it runs to a reply.
    func refusal(of source: String, keys: [String] = ["k"]) -> String? {
        do {
            try eval(source, keys: keys)
            return nil
        } catch {
            return error.description
        }
    }
}

func script(_ source: String, keys: [String] = ["k"], arguments: [String] = [], isReadOnly: Bool = false)
    -> Program.Script
{
    Program.Script(
        source: ByteBuffer(string: source), keys: keys.map { ByteBuffer(string: $0) },
        arguments: arguments.map { ByteBuffer(string: $0) }, isReadOnly: isReadOnly)
}

import Coordinator
import NodeGate
import RedisCommands
import RedisScripts

extension RedisAPI {
    /// Runs scripts that have no key. Calls `completion` on any thread, with an array of their replies or an error.
    func evaluate(_ program: Program, completion: @escaping @Sendable (Reply) -> Void) {
        configuration.performWithoutKey { [self] in
            let interpreter = RedisInterpreter.limited(to: configuration.scriptTimeLimit)
            var state = ProgramState(nil, wall: wallClock(), valueByteLimit: gate.valueByteLimit)
            do throws(RequestFailure) {
                completion(Reply(output: try interpreter(program.encoded(), &state)))
            } catch {
                completion(Reply(ofAtomicOperation: error))
            }
        }
    }
}

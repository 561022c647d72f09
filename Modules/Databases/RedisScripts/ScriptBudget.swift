import CLua
import Coordinator
import RedisCommands

/// What a script may use. Its memory follows from the size of the largest value, so that it can work on any.
struct ScriptBudget {
    let deadline: ProcessorDeadline
    /// What a large script takes from the ``ScriptMemory``, in bytes.
    private(set) var sharedBytes: Int = 0
    private let valueByteLimit: Int
    private let database: RowDatabase?

    init(until deadline: ProcessorDeadline, valueByteLimit: Int, in database: RowDatabase? = nil) {
        self.deadline = deadline
        self.valueByteLimit = valueByteLimit
        self.database = database
        sharedBytes = memory + exchange
    }

    /// The bytes that Lua may hold at once. JSON of small tables takes about 30 times its size there.
    var memory: Int { max(16 << 20 + 32 * valueByteLimit, 3 * stepBytes) }
    /// The maximum size of a value that goes to or from the script, in bytes.
    var exchange: Int { max(2 << 20 + 8 * valueByteLimit, stepBytes) }
    private var stepBytes: Int { database?.stepBytes ?? 0 }

    /// Returns the budget for Lua. A compilation does not wait for memory, because an event loop may ask for it.
    func forLua(mayWait: Bool) -> toystore_lua_budget {
        toystore_lua_budget(
            deadline: deadline.nanoseconds, memory: memory, exchange: exchange,
            unshared: mayWait ? ScriptMemory.unsharedBytes : .max)
    }

    var lackOfMemory: ScriptFailure {
        let setting = database == nil ? "--max-value-size" : "--memory-limit, up to 4GiB"
        return .ended(
            .invalid(
                "the script holds more than \(memory >> 20) MiB, or passes more than \(exchange >> 20) MiB at once, "
                    + "and had no effect. Both limits grow with \(setting)"))
    }

    /// Throws if Lua was ended at a limit.
    func check(_ status: toystore_lua_status) throws(ScriptFailure) {
        switch status {
        case .returned, .raised, .stopped: break
        case .time: throw .ended(deadline.failure(of: "script"))
        case .memory: throw lackOfMemory
        case .depth: throw .ended(.invalid("the script nests tables, calls or a pattern too deeply, and had no effect"))
        }
    }
}

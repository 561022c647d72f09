import Coordinator
import StateMachines

/// The commands that a connection serves by itself, unless they are a part of a script or a transaction.
enum NestedCommands {
    static let all: [DatabaseCommand] = [
        .read("ping", -1, keys: (0, 0, 0), ping),
        .read("echo", 2, keys: (0, 0, 0)) { .bulk($0[1]) },
        .read("time", 1, keys: (0, 0, 0)) { Reply(time: $0.database.clock.now()) },
        .read("select", 2, keys: (0, 0, 0)) {
            try check(database: $0[1], of: $0)
            return .ok
        },
        .write("publish", 3, keys: (0, 0, 0), publish),
    ]

    /// Throws unless an argument names the database of a call.
    static func check(database argument: ByteBuffer, of call: DatabaseCall) throws {
        let number: Int = try argument.integer()
        guard DatabaseStep.databases.contains(number) else { throw CommandError("DB index is out of range") }
        guard number == call.database.step.database else {
            throw CommandError.refused(
                "each database has its own owners, so a command, a script or a transaction has only one")
        }
    }

    private static func ping(_ call: DatabaseCall) throws -> Reply {
        guard call.arguments.count <= 2 else { throw CommandError.argumentCount(of: call.name) }
        return call.arguments.count == 2 ? .bulk(call[1]) : .status("PONG")
    }

    /// The subscribers are counted only after the step has ended, so a script is told of none.
    private static func publish(_ call: DatabaseCall) throws -> Reply {
        guard call[1].readableBytes <= RequestLimits.keyBytes else {
            throw CommandError.refused("the name of a channel has at most \(RequestLimits.keyBytes) bytes")
        }
        let granted = call.database.step.channels
        if let other = KeyEvents.database(ofChannel: call[1]) {
            try check(database: ByteBuffer(string: "\(other)"), of: call)
        } else if !granted.isEmpty, !granted.contains(where: { call[1].begins(with: $0) }) {
            // This ends the whole step, so that its writes do not go unannounced.
            throw CommandError.refused("the token may not use channels outside of its --channel prefixes")
        }
        try call.database.access.check(element: call[2])
        try call.database.publish(call[2], on: call[1], isCounted: !call.database.isInScript)
        return .integer(0)
    }
}

extension Reply {
    /// Creates the reply to `TIME`, from milliseconds since 1970.
    package init(time: UInt64) {
        self = .array([.string("\(time / 1000)"), .string("\(time % 1000 * 1000)")])
    }
}

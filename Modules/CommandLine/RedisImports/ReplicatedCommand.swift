import NIOCore
import RedisCommands

/// Reads the commands that a server sends to its replicas, which are not always those that its clients have sent.
enum ReplicatedCommand {
    /// Returns the database that `MOVE` or `COPY … DB` writes.
    static func destination(of command: [ByteBuffer]) -> Int? {
        switch command[0].keyword {
        case "move": command.dropFirst(2).first?.decimal
        case "copy": command.dropFirst(3).compactMap(\.decimal).last
        default: nil
        }
    }

    /// Returns a command with the same effect that a client of Redis 7.0 may send, in a database of any number. If
    /// there is none, it returns the command itself.
    static func forClient(_ command: [ByteBuffer], in database: Int) -> [ByteBuffer] {
        switch command[0].keyword {
        case "xadd", "xtrim":
            withoutTrimmingLimit(command)
        // Redis 8 sends this for HINCRBYFLOAT, to keep a field's expiry (redis/redis#14224).
        case "hsetex" where command.dropFirst(2).prefix(2).map(\.keyword) == ["keepttl", "fields"]:
            [ByteBuffer(string: "HSET"), command[1]] + command.dropFirst(5)
        case "copy" where destination(of: command) == database:
            Array(command.prefix(3)) + command.dropFirst(3).filter { $0.keyword == "replace" }
        default:
            command
        }
    }

    /// Redis makes the trimming of a stream exact for its replicas, but leaves a `LIMIT` that only they accept.
    private static func withoutTrimmingLimit(_ command: [ByteBuffer]) -> [ByteBuffer] {
        var index: Int = 2
        while index + 1 < command.count {
            switch command[index].keyword {
            case "limit": return Array(command[..<index] + command[(index + 2)...])
            case "maxlen", "minid": index += command[index + 1].keyword == "=" ? 3 : 2
            case "nomkstream": index += 1
            default: return command
            }
        }
        return command
    }
}

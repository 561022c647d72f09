import CommandSupport
import Glibc
import NIOConcurrencyHelpers
import NIOCore
import RDBFormat
import RedisCommands

/// Gets a server's snapshot and then its commands, as a replica does. Offsets are those of the server's replication.
final class Replica {
    private static let reconnections: Int = 30

    private let server: RedisServer
    private let console: Console
    private var link: RedisLink
    /// The server's replication ID.
    private var history: Substring
    /// The end of the last command that was read.
    private(set) var offset: Int
    /// What the server is told. It is 0 until the snapshot is imported, so that its `WAIT` does not return early.
    private let applied: NIOLockedValueBox<Int> = NIOLockedValueBox(0)

    /// Asks for a snapshot. Throws a ``RedisLink/Refusal`` if the server does not allow that.
    init(of server: RedisServer, on console: Console) throws {
        (self.server, self.console, link) = (server, console, try RedisLink(to: server, on: console))
        let reply: [Substring] = try Self.synchronize(link, from: "? -1", applied: applied)
        guard reply.count == 3, reply[0] == "FULLRESYNC", let start = Int(reply[2]), (0..<1 << 62).contains(start)
        else {
            throw link.malformed
        }
        (history, offset) = (reply[1], start)
    }

    /// The end of what has arrived.
    var receivedOffset: Int { offset + link.spool.count - link.position }

    func receiveSnapshot() throws -> Snapshot {
        let header: Substring = try link.header("$")
        // A server that does not save the snapshot to its disk first ends it with a mark.
        let mark: ByteBuffer? = header.hasPrefix("EOF:") ? ByteBuffer(substring: header.dropFirst(4)) : nil
        let snapshot: Snapshot = try Snapshot(size: Int(header), isFollowed: true, on: console) {
            [spool = link.spool, start = link.position] in spool.source(start..<Int.max)
        }
        link.skip(snapshot.size)
        guard try mark.map({ try link.bytes($0.readableBytes) == $0 }) ?? (Int(header) == snapshot.size) else {
            throw link.malformed
        }
        return snapshot
    }

    /// Returns the next command, unless none begins in time or the connection had to be made again.
    func next(milliseconds: Int) throws -> (strings: [ByteBuffer], isWhole: Bool)? {
        let start: Int = link.position
        guard link.spool.wait(for: start, milliseconds: milliseconds) else { return nil }
        do {
            let command: (strings: [ByteBuffer], isWhole: Bool) = try link.strings()
            guard !command.strings.isEmpty else { throw link.malformed }
            offset += link.position - start
            return command
        } catch let loss as RedisLink.Lost {
            console.remark("toystore: lost \(server.name): \(loss.reason). Connecting again.\n")
            try reconnect()
            return nil
        }
    }

    /// Tells the server that all commands that were read have been applied.
    func acknowledge() {
        guard applied.withLockedValue({ exchange(&$0, with: offset) }) != offset else { return }
        link.send([.words("REPLCONF ACK \(offset)")])
        link.spool.release(before: link.position)
    }

    /// Asks the server for its offset, because the last commands may not have arrived.
    func latestOffset() throws -> Int {
        let stated: Int? = try RedisLink(to: server, on: console).ifAllowed {
            Int(try $0.info("replication")["master_repl_offset"] ?? "")
        }
        return max(stated ?? 0, receivedOffset)
    }

    private func reconnect() throws {
        for attempt in 1...Self.reconnections {
            do {
                link = try RedisLink(to: server, on: console)
                let reply: [Substring] = try Self.synchronize(link, from: "\(history) \(offset + 1)", applied: applied)
                guard reply.first == "CONTINUE" else {
                    throw CommandFailure(
                        .cannotServe,
                        "\(server.name) no longer has the changes that were missed. Raise its repl-backlog-size.")
                }
                return history = reply.dropFirst().first ?? history
            } catch  where !(error is CommandFailure) && attempt < Self.reconnections {
                sleep(1)
            }
        }
    }

    private static func synchronize(_ link: RedisLink, from place: String, applied: NIOLockedValueBox<Int>) throws
        -> [Substring]
    {
        // Valkey sends its own types only to a replica that names a version with them. Redis rejects the option.
        for option in ["capa eof capa psync2", "version 9.0.0"] {
            _ = try link.ifAllowed { try $0.call("REPLCONF \(option)") }
        }
        let (reply, channel): (Substring, any Channel) = (try link.call("PSYNC \(place)"), link.channel)
        // The server drops a silent replica, and after a diskless transfer it sends nothing before it has got this.
        channel.eventLoop.scheduleRepeatedTask(initialDelay: .milliseconds(250), delay: .milliseconds(250)) { task in
            guard channel.isActive else { return task.cancel() }
            let offset: Int = applied.withLockedValue { $0 }
            channel.writeAndFlush(RedisLink.encode([.words("REPLCONF ACK \(offset)")]), promise: nil)
        }
        return reply.split(separator: " ")
    }
}

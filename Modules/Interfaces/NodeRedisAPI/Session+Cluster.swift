import NIOCore
import RedisCommands

extension Session {
    func cluster(_ arguments: [ByteBuffer]) throws(CommandError) -> Command {
        if arguments.count == 2, let question = ClusterTopology.Question(rawValue: arguments[1].keyword) {
            // StackExchange.Redis asks every server. After an answer, it rejects commands with keys of several slots.
            guard !isStackExchange && clientName?.contains("(SE.Redis-v") != true else {
                throw CommandError("This instance has cluster support disabled")
            }
            return .query(.cluster(question))
        }
        if arguments.count == 3, arguments[1].keyword == "keyslot" {
            return .reply(.integer(Self.slot(of: arguments[2].readableBytesView)))
        }
        return .reply(try help(arguments, subcommands: ["info", "keyslot", "myid", "nodes", "shards", "slots"]))
    }

    /// Returns the slot that Redis Cluster gives a key: the CRC-16/XMODEM of its hash tag, or of the whole key. It has
    /// no influence on where Toystore keeps the key.
    private static func slot(of key: ByteBufferView) -> Int {
        var hashed = key
        if let open = key.firstIndex(of: UInt8(ascii: "{")), let close = key[open...].firstIndex(of: UInt8(ascii: "}")),
            close > open + 1
        {
            hashed = key[(open + 1)..<close]
        }
        var checksum: UInt16 = 0
        for byte in hashed {
            checksum ^= UInt16(byte) << 8
            for _ in 0..<8 {
                checksum = checksum & 0x8000 == 0 ? checksum << 1 : (checksum << 1) ^ 0x1021
            }
        }
        return Int(checksum) % ClusterTopology.slotCount
    }
}

import NIOCore
import NIOEmbedded
import StateMachines
import Testing

@testable import NodeRedisAPI

/// Small reads and writes, which reach the node as series and are told apart by their tags.
@Suite struct SeriesTests {
    @Test(arguments: 1...10 as ClosedRange<UInt64>)
    func `each command gets its own reply, in whatever order the node responds`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let connection = try TestConnection()
        // A connection begins with few commands at a time, until it has seen that its values are small.
        for _ in 0..<100 { connection.send("GET none") }
        connection.node.isHolding = true
        var (values, expected, replies, mostHeld) = ([Int: Int](), "", "", 0)
        for number in 100..<700 {
            let key = Int.random(in: 0..<12, using: &generator)
            let isRead = (number / 20).isMultiple(of: 2) != (Int.random(in: 0..<10, using: &generator) == 0)
            expected += isRead ? values[key].map { "$3|\($0)|" } ?? "$-1|" : "+OK|"
            if !isRead { values[key] = number }
            let command = isRead ? "GET \(key)\r\n" : "SET \(key) \(number)\r\n"
            connection.channel.pipeline.fireChannelRead(ByteBuffer(string: command))
            guard Int.random(in: 0..<15, using: &generator) == 0 || number == 699 else { continue }
            replies += connection.send(text: "")
            let kept = number == 699 ? 0 : Int.random(in: 0..<6, using: &generator)
            while connection.node.held.count > kept {
                let keys = connection.node.heldKeys
                try #require(Set(keys).count == keys.count)
                mostHeld = max(mostHeld, keys.count)
                replies += connection.release(at: Int.random(in: keys.indices, using: &generator))
            }
        }
        #expect(replies == expected && mostHeld > 6)
    }
}

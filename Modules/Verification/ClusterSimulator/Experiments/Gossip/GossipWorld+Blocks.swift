import DequeModule
import Gossip
import VirtualTime

/// Blocked members: processes that get no processor time for a while.
extension GossipWorld {
    /// The datagrams that a blocked member has not sent yet.
    struct Block {
        var unsent: [(datagram: GossipDatagram, to: Int)] = []
        /// Whether the member waits for a probe to be sent, which delays its other timers too.
        var isStuck = false
    }

    /// Blocks a member: it gets no processor time from now on.
    mutating func block(_ index: Int) {
        guard members[index].isUp, members[index].block == nil else { return }
        members[index].block = Block()
    }

    /// Unblocks a member. It sends its datagrams, runs its timers, and only then reads the messages that have arrived.
    /// So a probe that was blocked times out before its acknowledgement can be read.
    mutating func release(_ index: Int) {
        guard let block = members[index].block else { return }
        members[index].block = nil
        for (datagram, recipient) in block.unsent {
            transmit(datagram, from: index, to: recipient)
        }
        expire(index)
        if readingTime > 0 {
            scheduleReading(by: index)
        } else {
            while let arrival = members[index].inbox.popFirst() {
                process(arrival, at: index)
            }
        }
    }

    /// Reads the first waiting message unless the member is blocked again, and schedules the next one.
    mutating func readOne(by index: Int) {
        members[index].isReading = false
        guard members[index].isUp, members[index].block == nil, let arrival = members[index].inbox.popFirst() else {
            return
        }
        process(arrival, at: index)
        scheduleReading(by: index)
    }

    private mutating func scheduleReading(by index: Int) {
        guard !members[index].inbox.isEmpty, !members[index].isReading else { return }
        members[index].isReading = true
        schedule.insert(.reading(index), at: now + readingTime)
    }
}

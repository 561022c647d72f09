import Causality
import Coordinator
import PlantedBugs
import StateMachines

/// The writes without a context that have missed their quorum, because they were replaced at replicas before they
/// arrived there.
///
/// Such a replica reports nothing, so the coordinator cannot replace what it has missed. If later writes of the same
/// coordinator have overtaken the put, they do that in its place. The put has succeeded once a strict read finds only
/// those. Otherwise its outcome is unknown: another coordinator's second write may have replaced it.
struct ReplacedPuts {
    /// A put whose outcome a read has to show.
    struct Inquiry {
        let put: ReceivedPut
        let made: LocalWrite.Made
        /// The largest of the put's W, its DW and a majority.
        let readSize: QuorumSize
        /// The response if no read shows a success.
        let failure: KeyFailure
        fileprivate(set) var attempts: Int = 0
    }

    /// The most reads for a put. A second write needs about as long as the put has taken before the first of them.
    private static let attemptLimit: Int = 4

    private var inquiries: WorkTable<Inquiry>

    init(capacity: Int) {
        inquiries = WorkTable(capacity: capacity)
    }

    var count: Int { inquiries.count }
    var nextAlarm: Instant? { inquiries.nextAlarm }
    /// See ``Puts/owesPeer``.
    var owesPeer: Bool { inquiries.contains { $0.put.isFromPeer } }

    mutating func begin(_ inquiry: Inquiry, _ context: inout ShardContext) {
        guard let slot = inquiries.insert(inquiry, alarm: nil) else {
            return context.fail(inquiry.put, with: inquiry.failure)
        }
        ask(slot, &context)
    }

    mutating func expire(_ context: inout ShardContext) {
        while let slot = inquiries.popAlarm(at: context.now) { ask(slot, &context) }
    }

    /// Handles the response to a read.
    mutating func read(_ slot: SlotID, _ response: KeyResponse, _ context: inout ShardContext) {
        guard let inquiry = inquiries[slot] else { return }
        let (put, dot): (ReceivedPut, Dot) = (inquiry.put, inquiry.made.dot)
        guard case .found(let object) = response else { return end(slot, with: .failed(inquiry.failure), &context) }
        if object.isSuperseded(dot) || PlantedBug.refusedPutIsAcknowledged.isPlanted {
            return end(slot, with: put.success(inquiry.made), &context)
        }
        let retry: Instant = context.retryTime(of: put.began, before: put.deadline)
        guard inquiry.attempts < Self.attemptLimit, retry < put.deadline,
            object.siblings.contains(where: { $0.dot.isLater(than: dot) })
        else { return end(slot, with: .failed(inquiry.failure), &context) }
        inquiries.setAlarm(retry, of: slot)
    }

    private mutating func ask(_ slot: SlotID, _ context: inout ShardContext) {
        guard let inquiry = inquiries[slot] else { return }
        inquiries.change(slot) { $0.attempts += 1 }
        let put: ReceivedPut = inquiry.put
        var request: GetRequest = GetRequest(
            key: put.key, options: RequestOptions(read: inquiry.readSize, sloppy: false))
        request.options.primaryRead = put.options.primaryWrite
        context.refer(
            .read(Read(request, for: .replacedPut(slot, put.caller), began: context.now, deadline: put.deadline)))
    }

    private mutating func end(_ slot: SlotID, with response: KeyResponse, _ context: inout ShardContext) {
        guard let inquiry = inquiries.remove(slot) else { return }
        context.countRequest()
        context.reply(response, to: inquiry.put)
    }
}

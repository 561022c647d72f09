import Causality
import NodeRequests
import StateMachines
import Storage

/// The reads of the local store that a shard has asked for in one batch.
///
/// They run one after the other at its end. A system call between the steps of each request would displace their code
/// from the processor's caches.
struct LocalReads {
    struct Read {
        let call: CallID
        let token: UInt64
        let key: ByteBuffer
        let known: KnownCopy?
    }

    /// The most reads whose results are in memory at once.
    private static let groupLimit: Int = ObjectStore.prefetchCount
    /// The size of the values after which a group ends early. No budget counts them before they are handled.
    private static let groupByteLimit: Int = 1 << 20

    private var waiting: [Read] = []
    private var next: Int = 0

    var isEmpty: Bool { next == waiting.count }

    mutating func add(_ read: consuming Read) {
        waiting.append(read)
    }

    /// Performs the next few reads. Those that would wait for the disk are passed to `slow`.
    mutating func performSome(on reader: ObjectReader, into events: inout Effects<RequestEvent>, slow: (Read) -> Void) {
        let end: Int = min(next + Self.groupLimit, waiting.count)
        if let tokens = (next..<end).prefetchGroup({ waiting[$0].token }) { reader.prefetch(tokens) }
        var byteCount: Int = 0
        for index in next..<end where byteCount < Self.groupByteLimit {
            next += 1
            let call: CallID = waiting[index].call
            if let known = waiting[index].known, reader.has(known, at: waiting[index].token) {
                events.emit(.matched(call))
                continue
            }
            do throws(StorageFailure) {
                switch try reader.readIfCached(token: waiting[index].token, key: waiting[index].key) {
                case .found(let object):
                    for sibling in object.siblings {
                        if case .value(let bytes, _) = sibling.content { byteCount += bytes.readableBytes }
                    }
                    events.emit(.loaded(call, .success(object)))
                case .absent: events.emit(.loaded(call, .success(nil)))
                case .wouldBlock: slow(waiting[index])
                }
            } catch {
                events.emit(.loaded(call, .failure(error)))
            }
        }
        guard isEmpty else { return }
        waiting.removeAll(keepingCapacity: true)
        next = 0
    }
}

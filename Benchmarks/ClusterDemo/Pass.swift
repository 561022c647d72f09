import Causality
import Coordinator
import NIOCore
import RPC
import RPCFraming
import StateMachines

/// Requests for the records, over many connections to several nodes. Runs on one event loop only.
///
/// All requests are strict (`sloppy=false`), so a read must return a record from the moment when its write is
/// acknowledged, even while partitions move. A failed request is sent again until it succeeds: a write of unknown
/// outcome may be repeated, because it is the same write.
final class Pass {
    /// What a pass is for.
    enum Purpose: Sendable {
        /// Write each record once, and meanwhile read those that are acknowledged, over and over.
        case load
        /// Read each record once through every node, from all of its replicas.
        case readBack
    }

    /// A request for the record with this number.
    enum Operation {
        case write(Int)
        case read(Int)
    }

    /// The operations that are still to be done: on the records from `next` on, and those to repeat.
    private struct Queue {
        var next = 0
        var again: [Operation] = []
    }

    let eventLoop: any EventLoop
    private let purpose: Purpose
    private let records: Records
    private let hello: Hello
    private let options: RequestOptions
    /// One for each node when records are read back; otherwise one for all nodes.
    private var queues: [Queue] = []
    private var lanes: [Lane] = []
    private var acknowledged: [Int] = []
    private var nextRead = 0
    private var writesNext = false
    private(set) var tally = Tally()
    private(set) var isFinished = false
    /// How many records may be written, or read back.
    var allowance = 0 {
        didSet { lanes.forEach { $0.pump() } }
    }

    static let lanesForEachNode = 1
    private static let retryDelay = TimeAmount.milliseconds(50)

    init(_ purpose: Purpose, of records: Records, on eventLoop: any EventLoop) throws(DecodingFailure) {
        self.purpose = purpose
        self.records = records
        self.eventLoop = eventLoop
        hello = try Hello(role: .client, clusterName: "")
        options = RequestOptions(read: purpose == .readBack ? .all : nil, sloppy: false, timeout: 5_000_000_000)
    }

    /// Adds connections to a node.
    func add(_ node: Endpoint) {
        if queues.isEmpty || purpose == .readBack {
            queues.append(Queue())
        }
        for _ in 0..<Self.lanesForEachNode {
            let lane = Lane(self, to: node, queue: queues.count - 1, as: hello)
            lanes.append(lane)
            lane.connect()
        }
    }

    /// Sends no further requests to a node.
    func remove(_ node: Endpoint) {
        lanes.filter { $0.endpoint == node }.forEach { $0.retire() }
        lanes.removeAll { $0.endpoint == node }
    }

    /// Ends the pass and its connections.
    func finish() {
        isFinished = true
        lanes.forEach { $0.close() }
        lanes = []
    }

    /// Returns the next operation for a connection with this many requests in flight, or `nil` while there is none.
    func next(in queue: Int, inFlight: Int) -> Operation? {
        if let operation = queues[queue].again.popLast() { return operation }
        let record = queues[queue].next
        let isAllowed = record < allowance
        writesNext.toggle()
        if isAllowed, writesNext || acknowledged.isEmpty {
            queues[queue].next += 1
            return purpose == .load ? .write(record) : .read(record)
        }
        // Reads take turns with writes. When nothing may be written, each connection reads one record at a time, which
        // leaves the nodes time for their transfers.
        guard !acknowledged.isEmpty, isAllowed || inFlight == 0 else { return nil }
        nextRead = (nextRead + 1) % acknowledged.count
        return .read(acknowledged[nextRead])
    }

    /// Returns the request for an operation.
    func request(for operation: Operation) -> KeyRequest {
        switch operation {
        case .write(let record):
            .put(PutRequest(key: records.key(of: record), content: content(of: record), options: options))
        case .read(let record):
            .get(GetRequest(key: records.key(of: record), options: options))
        }
    }

    /// Handles the response to an operation.
    func handle(_ response: KeyResponse, to operation: Operation, in queue: Int) {
        switch (operation, response) {
        case (.write(let record), .written):
            tally.written += 1
            acknowledged.append(record)
        case (.read(let record), .found(let object)):
            check(object, record)
        case (.read(let record), .absent):
            tally.checked += 1
            tally.addWrong("\"\(records.text(of: record))\" was acknowledged, and is absent")
        case (_, .failed(let failure)):
            repeatLater(operation, in: queue, failure.description)
        case (.write, .found), (.write, .absent), (.read, .written), (_, .returned):
            repeatLater(operation, in: queue, "the response was of the wrong kind")
        }
    }

    /// Counts a failed operation, and performs it again after a delay.
    func repeatLater(_ operation: Operation, in queue: Int, _ reason: String) {
        tally.failed += 1
        tally.lastFailure = reason
        eventLoop.assumeIsolated().scheduleTask(in: Self.retryDelay) {
            self.queues[queue].again.append(operation)
            self.lanes.forEach { $0.pump() }
        }
    }

    private func check(_ object: Object, _ record: Int) {
        tally.checked += 1
        let siblings = object.liveSiblings(at: 0)
        let expected = content(of: record)
        // A repeated write may have become a sibling of itself; every sibling must have the bytes that were written.
        if siblings.isEmpty {
            tally.addWrong("\"\(records.text(of: record))\" was acknowledged, and is deleted")
        } else if !siblings.allSatisfy({ $0.content == expected }) {
            tally.addWrong("\"\(records.text(of: record))\" has other bytes than were written")
        }
    }

    private func content(of record: Int) -> Sibling.Content {
        .value(records.value(of: record), contentType: records.contentType(of: record))
    }
}

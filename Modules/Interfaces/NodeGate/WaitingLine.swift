import Causality
import Coordinator
import LoadControl
import NIOCore
import NodeControl
import StateMachines
import Synchronization

/// The way of one connection into a node's ``Traffic``. Its owner has to close it.
package final class WaitingLine: Sendable {
    /// What becomes of a request, or of a body that is not read yet.
    package enum Passage<Permit: Sendable>: Sendable {
        case open(Permit)
        case refused(RequestFailure)
    }

    /// A request that is in service. It has to ``finish(with:)`` once.
    package struct Pass: Sendable {
        fileprivate let ticket: Ticket
        fileprivate let traffic: Traffic
        fileprivate var isLeased: Bool = false

        /// Returns a pass to finish in place of this one. After a short time, it gives its room to those who wait.
        package func leased() -> Pass {
            traffic.lease(ticket)
            return Pass(ticket: ticket, traffic: traffic, isLeased: true)
        }

        package func finish(with response: KeyResponse) {
            finish(reading: response.readByteCount)
        }

        package func finish(reading byteCount: Int) { traffic.leave(ticket, isLeased: isLeased, valueBytes: byteCount) }
    }

    /// The size from which a connection asks before it reads the bytes of a write.
    package static let largeBodyBytes: Int = Demand.largeBodyBytes
    private static let timeoutLimit: Int64 = RequestOptions.timeoutLimit.nanoseconds
    private static let refusal: RequestFailure = .busy(retryAfterMilliseconds: AdmissionQueue.retryAfterMilliseconds)

    let id: SlotID
    /// Where it is told about what has waited; `nil` for any thread.
    let eventLoop: (any EventLoop)?
    private let traffic: Traffic
    private let fullness: Atomic<Bool> = Atomic(false)
    private let seriesRoom: Atomic<Int> = Atomic(1)

    init(into traffic: Traffic, on eventLoop: (any EventLoop)?) {
        self.traffic = traffic
        self.eventLoop = eventLoop
        id = traffic.open()
    }

    /// Whether as many of its requests wait as is its share. The connection then reads no further ones.
    package internal(set) var isFull: Bool {
        get { fullness.load(ordering: .relaxed) }
        set { fullness.store(newValue, ordering: .relaxed) }
    }

    /// The most requests that the connection may collect for a ``RequestSeries``.
    package internal(set) var seriesLimit: Int {
        get { seriesRoom.load(ordering: .relaxed) }
        set { seriesRoom.store(newValue, ordering: .relaxed) }
    }

    /// Refuses the requests that wait, and all later ones.
    package func close() {
        traffic.close(id)
    }

    /// Returns whether a request may begin, or `nil` if it has to wait. Then `later` is created, and gets the answer
    /// with the request, whose timeout is shorter by the time that it has waited.
    package func enter(
        _ request: KeyRequest, in context: RequestContext, later: () -> @Sendable (Passage<Pass>, KeyRequest) -> Void
    ) -> Passage<Pass>? {
        let timeout: Int64 = timeout(asked: request.timeout)
        // A request has at least half of its time in service. Otherwise it would often end with an unknown outcome.
        let demand = Demand(
            request.isRead ? .read : .write, byteCount: request.byteCount, principal: context.party,
            patience: timeout / 2)
        let decision: AdmissionQueue.Decision = traffic.enter(demand, in: self) {
            { [self, later = later()] effect, waited in
                guard case .begin(let ticket) = effect else {
                    return later(refuse(AnsweredRequest.Operation(of: request), in: context, after: waited), request)
                }
                later(.open(Pass(ticket: ticket, traffic: traffic)), request.with(timeout: timeout - waited))
            }
        }
        return switch decision {
        case .begin(let ticket): .open(Pass(ticket: ticket, traffic: traffic))
        case .wait: nil
        case .refuse: refuse(AnsweredRequest.Operation(of: request), in: context)
        }
    }

    /// Passes some requests of a series to the node: at once or after their wait, unless they are refused.
    func enter(
        _ indices: Range<Int>, of series: RequestSeries, in context: RequestContext, to node: any NodeService,
        for caller: any SeriesCaller
    ) {
        let timeout: Int64 = timeout(asked: nil)
        var demand = Demand(
            series.areReads ? .read : .write, byteCount: series.byteCount, principal: context.party,
            patience: timeout / 2)
        demand.count = indices.count
        while demand.count > 0 {
            let first = indices.upperBound - demand.count
            let decision = traffic.enter(demand, in: self) {
                { [self] effect, waited in
                    let rows: ArraySlice<TaggedRequest> = series.rows[first..<first + effect.ticket.count]
                    guard case .begin(let ticket) = effect else {
                        return refuse(rows, of: caller, in: context, after: waited)
                    }
                    node.perform(
                        rows.map { TaggedRequest($0.request.with(timeout: timeout - waited), tag: $0.tag) }[...],
                        via: context.interface, for: SeriesPass(ticket, in: traffic, for: caller))
                }
            }
            switch decision {
            case .begin(let ticket):
                node.perform(
                    series.rows[first..<first + ticket.count], via: context.interface,
                    for: SeriesPass(ticket, in: traffic, for: caller))
                demand.count -= ticket.count
            case .wait(let ticket, _):
                demand.count -= ticket.count
            case .refuse:
                refuse(series.rows[first...first], of: caller, in: context, after: 0)
                demand.count -= 1
            }
        }
    }

    /// Tells whether the program of a group may begin, at once or after its wait.
    func enter(
        programOf byteCount: Int, itemCount: Int = 1, isRead: Bool, in context: RequestContext,
        then goOn: @escaping @Sendable (Passage<Pass>) -> Void
    ) {
        var demand: Demand = Demand(
            isRead ? .read : .write, byteCount: byteCount, principal: context.party, patience: timeout(asked: nil) / 2)
        demand.itemCount = UInt8(clamping: itemCount)
        let decision: AdmissionQueue.Decision = traffic.enter(demand, in: self) {
            { [self] effect, waited in
                guard case .begin(let ticket) = effect else {
                    return goOn(refuse(nil, in: context, after: waited))
                }
                goOn(.open(Pass(ticket: ticket, traffic: traffic)))
            }
        }
        switch decision {
        case .begin(let ticket): goOn(.open(Pass(ticket: ticket, traffic: traffic)))
        case .wait: break
        case .refuse: goOn(refuse(nil, in: context))
        }
    }

    /// Returns whether the connection may read a write of this size, or `nil` if it has to wait for `later`. A write
    /// that follows in time does not wait again.
    package func announce(
        bodyOf byteCount: Int, isForKeys: Bool = true, timeout: Int64? = nil, in context: RequestContext,
        later: @escaping @Sendable (Passage<Void>) -> Void
    ) -> Passage<Void>? {
        let counted: AnsweredRequest.Operation? = isForKeys ? .put : nil
        let demand = Demand(
            .body, byteCount: byteCount, principal: context.party, patience: self.timeout(asked: timeout) / 2)
        let decision: AdmissionQueue.Decision = traffic.enter(demand, in: self) {
            { [self] effect, waited in
                if case .begin = effect { later(.open(())) } else { later(refuse(counted, in: context, after: waited)) }
            }
        }
        return switch decision {
        case .begin: .open(())
        case .wait: nil
        case .refuse: refuse(counted, in: context)
        }
    }

    private func timeout(asked: Int64?) -> Int64 {
        min(max(asked ?? traffic.timeout, 0), Self.timeoutLimit)
    }

    private func refuse(
        _ rows: ArraySlice<TaggedRequest>, of caller: any SeriesCaller, in context: RequestContext, after waited: Int64
    ) {
        caller.receive(
            rows.map {
                let failure: RequestFailure = countRefusal(of: .init(of: $0.request), in: context, after: waited)
                return TaggedResponse(.failed(failure), tag: $0.tag)
            })
    }

    private func refuse<Permit>(
        _ operation: AnsweredRequest.Operation?, in context: RequestContext, after waited: Int64 = 0
    ) -> Passage<Permit> {
        .refused(countRefusal(of: operation, in: context, after: waited))
    }

    private func countRefusal(
        of operation: AnsweredRequest.Operation?, in context: RequestContext, after waited: Int64
    ) -> RequestFailure {
        guard !traffic.isClosed else { return GateRefusal.stopping.failure }
        traffic.observer(
            operation.map {
                AnsweredRequest(
                    operation: $0, interface: context.interface, outcome: .busy, nanoseconds: waited, shard: 0)
            })
        return Self.refusal
    }
}

extension RequestContext {
    /// The principal for fair shares: each token is one, and all other callers together are another.
    fileprivate var party: UInt64 {
        guard case .token(let token) = caller?.principal else { return 0 }
        return UInt64(UInt(bitPattern: ObjectIdentifier(token)))
    }
}

extension KeyRequest {
    var isRead: Bool {
        switch self {
        case .get: true
        case .put, .atomic: false
        }
    }

    var byteCount: Int {
        switch self {
        case .get:
            0
        case .put(let put):
            put.key.readableBytes + put.content.byteCount
        case .atomic(let command):
            switch command.operation.change {
            case .set(let bytes, _, _), .append(let bytes), .program(let bytes):
                command.key.readableBytes + bytes.readableBytes
            default: command.key.readableBytes
            }
        }
    }
}

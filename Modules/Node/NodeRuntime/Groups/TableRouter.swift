import ConnectionAdmission
import NIOCore
import NodeGate
import TableEngine

/// Passes each request for items to the ``TableDriver`` on its connection's event loop. Any thread may use it.
final class TableRouter: TableService {
    let drivers: [TableDriver]
    private let eventLoops: [ObjectIdentifier]

    init(on eventLoops: [any EventLoop], observers: NodeObservers, unread: UnreadAnswers, shardCount: Int) {
        let pool = OutputPool()
        let warnings = TableDriver.Warnings()
        self.eventLoops = eventLoops.map { ObjectIdentifier($0) }
        drivers = eventLoops.map {
            TableDriver(
                on: $0, observers: observers, unread: unread, pool: pool, shardCount: shardCount, warnings: warnings)
        }
    }

    /// The driver that makes the visits, and serves the requests about whole tables.
    var main: TableDriver { drivers[drivers.count - 1] }

    func driver(for request: TableRequest, on eventLoop: any EventLoop) -> TableDriver {
        guard request.suitsAnyPlane, let index = eventLoops.firstIndex(of: ObjectIdentifier(eventLoop)) else {
            return main
        }
        return drivers[index]
    }

    func perform(_ request: TableRequest, on eventLoop: any EventLoop, completion: @escaping TableDriver.Completion) {
        driver(for: request, on: eventLoop).perform(request, on: eventLoop, completion: completion)
    }
}

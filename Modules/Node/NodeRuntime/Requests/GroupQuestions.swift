import NIOCore
import RPC
import RowGroups
import StateMachines

/// Passes a peer's questions to the drivers of their groups, and tells these how the connection is doing.
final class GroupQuestions {
    private let connection: RPCConnection
    private let service: RPCService
    private let peer: NodeID
    /// The drivers that have had questions. Only their groups depend on the connection.
    private var askedDrivers: [GroupDriver] = []

    init(over connection: RPCConnection, service: RPCService) {
        self.connection = connection
        self.service = service
        peer = connection.remote?.nodeID ?? .zero
    }

    func ask(_ question: GroupQuestion, over id: UInt32, requestID: UInt64) {
        let driver = service.groups.driver(of: question.group)
        if askedDrivers.isEmpty { watchTransfers() }
        if !askedDrivers.contains(where: { $0 === driver }) { askedDrivers.append(driver) }
        driver.receive(.asked(question, by: GroupCaller(node: peer, connection: id, requestID: requestID)))
    }

    /// Notes that the connection has ended. Its blocked commands must not take a value that cannot reach them.
    func end() {
        for driver in askedDrivers { driver.receive(.lost(peer)) }
    }

    /// Tells the groups, for as long as the connection lasts, if the peer's pings wait behind a large message.
    private func watchTransfers() {
        guard connection.isOpen else { return }
        if connection.pollTransfer() {
            for driver in askedDrivers { driver.receive(.transferring(peer)) }
        }
        connection.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(GroupDriver.transferInterval)) {
            self.watchTransfers()
        }
    }
}

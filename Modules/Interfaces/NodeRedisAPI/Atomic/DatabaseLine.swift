import Coordinator
import NIOCore
import NodeControl
import NodeGate
import NodeMetrics
import RedisCommands
import RowGroups
import StateMachines

/// Sends the ``DatabaseOperation``s of one connection, on its event loop.
///
/// Requests of a group that are in progress together have no order. So it has one at a time, whose program has the
/// steps of all commands that have been waiting.
final class DatabaseLine {
    /// Why a blocked command ends early.
    enum Interruption: Sendable {
        case unblocked(Reply)
        case disconnected
    }

    /// A request in progress.
    // Unchecked, because other threads only pass it back to its event loop.
    private struct Flight: @unchecked Sendable {
        let connection: RedisConnection
        let commands: [(pending: PendingCommand, operation: DatabaseOperation)]
        let sent: NIODeadline
    }

    private let port: AtomicPort
    private var isBusy: Bool = false
    /// The size of the values in the reply to the last write.
    private var takenBytes: Int = 0
    private var blocked: (request: OpenQuery, interruption: Interruption?)?

    init(at port: AtomicPort) {
        self.port = port
    }

    /// Sends the next operations of a connection's pipeline, if there are any and none are in progress.
    func advance(_ connection: RedisConnection, on loop: any EventLoop) {
        if connection.isLeaving { interrupt(.disconnected) }
        guard !isBusy, connection.output.unsentBytes < Pipeline.byteTarget else { return }
        let flight: Flight = Flight(
            connection: connection, commands: connection.pipeline.nextDatabaseOperations(), sent: loop.now)
        guard let (pending, first) = flight.commands.first else { return }
        if first.patience != nil, connection.isLeaving {
            pending.endsConnection = true
            return connection.advanceSoon()
        }
        do throws(GateRefusal) {
            guard let error = connection.pipeline.cancellation(of: pending) else { return try send(flight, on: loop) }
            pending.tally?.blame = .failed
            connection.pipeline.finish(pending, with: first.command(after: error))
        } catch {
            pending.tally?.blame = CallOutcome(error.failure)
            connection.pipeline.finish(pending, with: first.command(after: Reply(error.failure)))
        }
        connection.advanceSoon()
    }

    /// Withdraws a blocked command. It still gets its value if it has just taken one.
    func interrupt(_ interruption: Interruption) {
        guard blocked?.interruption == nil else { return }
        blocked?.interruption = interruption
        blocked?.request.cancel()
    }

    private func send(_ flight: Flight, on loop: any EventLoop) throws(GateRefusal) {
        for command in flight.commands { command.operation.noteTaken(byteCount: takenBytes) }
        let (pending, first): (PendingCommand, DatabaseOperation) = flight.commands[0]
        let request: GroupRequest = GroupRequest(
            program: flight.commands.dropFirst().reduce(into: first.program) {
                $0.writeImmutableBuffer($1.operation.program)
            },
            isRead: !flight.commands.contains { $0.operation.isWrite }, patience: first.patience ?? .zero,
            timeout: first.timeout ?? port.timeout, outlasts: first.endurance)
        let writes: Bool = !request.isRead && !first.step.options.contains(.readOnly)
        let open: OpenQuery? = try port.gate.perform(
            request, on: DatabaseStep.groups[first.step.database],
            as: ClientOperation(writes ? .put : .get, of: .atomicDatabase(first.step.database), alsoReads: writes),
            in: RequestContext(via: .redis, by: pending.caller, in: flight.connection.line)
        ) { outcome in
            loop.execute { flight.connection.databaseLine?.receive(outcome, of: flight, on: loop) }
        }
        isBusy = true
        guard first.patience != nil, let open else { return }
        blocked = (open, nil)
        port.noteBlocked(flight.connection.session.client.id) { reply in
            loop.execute { flight.connection.databaseLine?.interrupt(.unblocked(reply)) }
        }
    }

    private func receive(_ outcome: GroupOutcome, of flight: Flight, on loop: any EventLoop) {
        switch outcome {
        case .done(let bytes):
            guard let outputs = try? StepOutput.all(in: bytes) else {
                return fail(
                    flight, GroupFailure(.invalid, "the database's runner has sent a malformed reply"),
                    isUncertain: true)
            }
            guard outputs.contains(where: { !$0.messages.isEmpty }) else {
                return finish(flight, with: outputs, at: loop.now)
            }
            // Even if the connection has ended, because the writes must not go unannounced.
            let (pending, first): (PendingCommand, DatabaseOperation) = flight.commands[0]
            port.publishMessages(of: outputs, in: first.step.database, by: pending.caller) { counted in
                loop.execute { flight.connection.databaseLine?.finish(flight, with: counted, at: loop.now) }
            }
        case .notApplied(let failure): fail(flight, failure, isUncertain: false)
        case .unknown(let failure): fail(flight, failure, isUncertain: true)
        }
    }

    /// Gives the commands whose steps have run their replies. The others are sent again.
    private func finish(_ flight: Flight, with outputs: [StepOutput], at now: NIODeadline) {
        let interruption: Interruption? = end(flight)
        for ((pending, operation), output) in zip(flight.commands, outputs) {
            port.record(output, of: operation, by: flight.connection.session.client)
            pending.hasReplyOfScript = operation.isScript
            if output.hasWritten {
                pending.mayHaveWritten = true
                takenBytes = output.reply.valueByteCount
            }
            if output.sequel.isEmpty {
                flight.connection.pipeline.finish(pending, with: operation.command(after: output.reply))
            } else if case .unblocked(let reply) = interruption {
                flight.connection.pipeline.finish(pending, with: .reply(reply))
            } else {
                pending.databaseOperation?.replace(work: .call(.command(output.sequel)))
                // Only a request with some patience can be withdrawn.
                operation.patience = operation.patience.map { max($0 - Duration(now - flight.sent), .nanoseconds(1)) }
            }
        }
        flight.connection.chargeLargeAmounts()
    }

    private func fail(_ flight: Flight, _ failure: GroupFailure, isUncertain: Bool) {
        let (connection, (first, operation)): (RedisConnection, (PendingCommand, DatabaseOperation)) = (
            flight.connection, flight.commands[0]
        )
        switch end(flight) {
        case .disconnected: return first.endsConnection = true
        case .unblocked(let reply) where !isUncertain || !operation.isWrite:
            return connection.pipeline.finish(first, with: .reply(reply))
        case .unblocked, nil: break
        }
        guard isUncertain || failure.isTransient else {
            // Only the first step has failed.
            if failure.kind == .damaged || failure.kind == .full, operation.isFlush {
                first.databaseOperation?.replace(work: .clear)
            } else {
                first.tally?.blame = CallOutcome(of: failure)
                connection.api.refusals.note(failure, to: operation, of: connection.session.client)
                connection.pipeline.finish(
                    first, with: operation.command(after: operation.error(for: failure, isUncertain: false)))
            }
            return
        }
        let reconnects = connection.api.configuration.reconnectsInOutage && failure.isTransient
        for (pending, operation) in flight.commands {
            if operation.isWrite { connection.pipeline.noteUnsettledWrite(of: pending, isUncertain: isUncertain) }
            pending.tally?.blame = isUncertain ? .failed : CallOutcome(of: failure)
            pending.endsConnection = isUncertain && (operation.isScript || reconnects && operation.isWrite)
            connection.pipeline.finish(
                pending, with: operation.command(after: operation.error(for: failure, isUncertain: isUncertain)))
        }
    }

    /// Whether a command waits for a value.
    var isBlocked: Bool { blocked != nil }

    private func end(_ flight: Flight) -> Interruption? {
        isBusy = false
        flight.connection.advanceSoon()
        if blocked != nil { port.noteBlocked(flight.connection.session.client.id, until: nil) }
        return blocked.take()?.interruption
    }
}

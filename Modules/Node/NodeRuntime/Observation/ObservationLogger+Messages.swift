import Logging
import RPCFraming

extension ObservationLogger {
    func note(_ observation: MessageObservation) {
        switch observation {
        case .rejected(let kind, let address, let failure, let isFirst):
            // Otherwise a faulty client could fill the log.
            logger.log(
                level: isFirst ? .warning : .debug, "a message was rejected: \(failure)",
                metadata: ["kind": .stringConvertible(kind.rawValue), "from": "\(address)"])
        case .responseTooLarge(let kind, let limit):
            logger.warning(
                "a response exceeds the maximum frame length",
                metadata: ["kind": .stringConvertible(kind.rawValue), "limit": .stringConvertible(limit)])
        case .responsesUnread(let outcome):
            logger.notice("connection closed, because the remote end does not read its responses (\(outcome))")
        case .datagramIgnored(let failure, let address):
            logger.debug("a datagram from \(address) was ignored: \(failure)")
        case .datagramsFailed(let error):
            logger.trace("gossip socket: \(error)")
        case .pushPullFailed(.unanswered(let failure), let address):
            logger.debug("push-pull with \(address) failed: \(failure)")
        case .pushPullFailed(.failed, let address):
            logger.debug("push-pull with \(address) failed")
        case .pushPullFailed(.refused(let refusal), let address):
            logger.debug("push-pull with \(address) rejected: \(refusal)")
        case .pushPullFailed(.unreadable(let failure), let address):
            logger.warning("the push-pull response from \(address) cannot be decoded: \(failure)")
        }
    }
}

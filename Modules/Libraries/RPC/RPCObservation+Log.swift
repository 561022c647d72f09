import Logging

extension RPCObservation {
    /// Logs the observation. Nodes and clients have the same lines.
    public func log(to logger: Logger) {
        switch self {
        case .listening(let endpoint):
            logger.info("listening", metadata: ["endpoint": "\(endpoint)"])
        case .displaced(let isNew):
            logger.log(
                level: isNew ? .notice : .debug, "connection closed: too many newer ones are in their handshake")
        case .rejected(let role, let node, let address, let refusal, let isNew):
            logger.log(
                level: isNew ? .notice : .debug, "connection rejected",
                metadata: ["remote": "\(role) \(node) at \(address)", "reason": "\(refusal)"])
        case .opened(let remote, _):
            logger.debug("connection open", metadata: ["remote": "\(remote)"])
        case .closed(let remote, let address, _, let reason):
            logger.debug(
                "connection closed",
                metadata: [
                    "remote": "\(remote?.description ?? address ?? "unknown")", "reason": "\(reason)",
                ])
        case .reached(let peer):
            logger.info("connected to peer", metadata: peer.metadata())
        case .lost(let peer, let reason, let delay, let isNew):
            // The loss itself matters; the failed attempts after it are for debugging.
            logger.log(
                level: isNew ? .notice : .debug, "no connection to peer",
                metadata: peer.metadata(["reason": "\(reason)", "retry": "\(delay)"]))
        }
    }
}

extension RPCObservation.Peer {
    /// Returns the fields of a log line, with those that identify the peer.
    fileprivate func metadata(_ fields: Logger.Metadata = [:]) -> Logger.Metadata {
        var fields = fields
        fields["endpoint"] = "\(endpoint)"
        fields["member"] = name.map { "\($0)" }
        fields["id"] = "\(id)"
        return fields
    }
}

/// What a driver needs to know to trace requests. The shard itself does not keep traces, and decides nothing by them.
extension RequestShard {
    /// Returns the sender of the request for which the shard has made a call, or `nil` if that request is over or is
    /// one that this node serves as a replica. O(1).
    public func caller(of call: CallID) -> Caller? {
        switch call.table {
        case .gets: gets[call.slot].flatMap { caller(of: $0.recipient) }
        case .puts: puts[call.slot]?.put.caller
        case .forwards: forwards[call.slot]?.put.caller
        case .confirmations: confirmations[call.slot]?.caller
        case .served, nil: nil
        }
    }

    /// Returns the sender of the request that needs the result of a read.
    func caller(of recipient: ReadRecipient) -> Caller? {
        switch recipient {
        case .caller(let caller), .callerUnlessVoted(let caller, _, _): caller
        case .write(let slot): puts[slot]?.put.caller
        }
    }
}

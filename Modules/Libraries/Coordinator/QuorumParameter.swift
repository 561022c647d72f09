/// The numbers of replicas that a client can require, by their names in the HTTP API.
public enum QuorumParameter: UInt8, CaseIterable, Sendable {
    /// Answers to a read.
    case r
    /// Acknowledgements of a write.
    case w
    /// Answers from owners.
    case pr
    /// Acknowledgements from owners.
    case pw
    /// Acknowledgements from replicas that have the write on disk.
    case dw
}

extension RequestOptions {
    /// Returns why a read with these options can never succeed if a key has this many owners, or `nil` if it can.
    public func flawOfRead(owners: Int) -> RequestFailure? {
        flaw(.r, read, owners) ?? flaw(.pr, primaryRead, owners)
    }

    /// Returns why a write with these options can never succeed if a key has this many owners, or `nil` if it can.
    ///
    /// - Parameter isDurable: Whether replicas sync what they store. If not, no acknowledgement counts towards DW.
    public func flawOfWrite(owners: Int, isDurable: Bool) -> RequestFailure? {
        flaw(.w, write, owners) ?? flaw(.pw, primaryWrite, owners) ?? flaw(.dw, durableWrite, isDurable ? owners : 0)
    }

    private func flaw(_ parameter: QuorumParameter, _ size: QuorumSize?, _ replicas: Int) -> RequestFailure? {
        guard let size else { return nil }
        // `quorum` and `all` adapt to the number of replicas, but require at least one.
        let required = size.resolved(owners: replicas)
        return required > replicas ? .unattainable(parameter, required: required, replicas: replicas) : nil
    }
}

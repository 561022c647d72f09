import Histories
import TableEngine
import TableItems

/// The stream of a ``LossDrill``, with what its reader knew before the loss.
struct DamagedStream {
    /// The drill has no such items.
    private static let items: Range<Int> = 100..<108

    private let user: StreamUser
    private let cluster: LossyCluster
    private let copy: StreamUser.Copy
    private let records: [StreamRecord]

    /// Enables a stream, and fills several pages of its log. The table ends as it was.
    init(of user: StreamUser, in cluster: LossyCluster) throws(Violation) {
        self.user = user
        self.cluster = cluster
        try user.enable()
        copy = try user.copy()
        for _ in 0..<4 { try user.write(to: Self.items) }
        try user.write(.delete, to: Self.items)
        _ = try user.seek(.latest, in: copy.stream)
        records = try user.records(of: copy.stream, at: copy.iterator) ?? []
    }

    /// Checks that the reader learns of the accepted loss, and that the table has a stream which works.
    func check() throws(Violation) {
        let all = try user.records(of: copy.stream, at: copy.iterator)
        let rest = try user.records(of: copy.stream, at: user.seek(.oldest, in: copy.stream))
        guard all == nil || all == records, let rest, records.suffix(rest.count).elementsEqual(rest) else {
            throw Violation(.gapsAreTold, "a reader passes lost records without an error")
        }
        if try user.stream().id == copy.stream.id { try user.replay(onto: copy) }
        for _ in 0..<60 {
            if try user.stream().phase == .enabled { return try checkWrites() }
            cluster.run(for: 1)
        }
        throw Violation(.lossHasAWayOut, "the table has no enabled stream after the loss")
    }

    private func checkWrites() throws(Violation) {
        let later = try user.copy()
        try user.write(to: Self.items)
        _ = try user.seek(.latest, in: later.stream)
        try user.replay(onto: later)
    }
}

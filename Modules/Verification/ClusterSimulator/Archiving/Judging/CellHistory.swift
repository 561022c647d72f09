/// The writes of a key that has one client, from which follows when the key can have had a value.
struct CellHistory {
    /// A request, which can write several keys.
    final class Write {
        let began: Int64
        /// When it was acknowledged; `nil` if it may take effect at any later time.
        var ended: Int64?
        var isRefused: Bool = false

        init(began: Int64, ended: Int64? = nil) {
            self.began = began
            self.ended = ended
        }
    }

    private var writes: [(request: Write, value: Int?)] = [(Write(began: -1, ended: -1), nil)]

    mutating func append(_ value: Int?, by request: Write) { writes.append((request, value)) }

    /// Returns the parts of some spans in which the key can have had a value. Both lists are ordered and disjoint.
    func narrow(_ spans: [TimeSpan], toValue value: Int?) -> [TimeSpan] {
        var own: [TimeSpan] = []
        for (place, write) in writes.enumerated() where write.value == value && !write.request.isRefused {
            let next = writes[(place + 1)...].first { $0.request.ended != nil }?.request.ended
            let end = write.request.ended == nil ? Int64.max : next ?? .max
            if let last = own.last, last.upperBound >= write.request.began {
                own[own.count - 1] = last.lowerBound...max(last.upperBound, end)
            } else {
                own.append(write.request.began...end)
            }
        }
        return spans.flatMap { span in own.filter { $0.overlaps(span) }.map { $0.clamped(to: span) } }
    }
}

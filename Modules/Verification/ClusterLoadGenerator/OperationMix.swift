import StateMachines

/// A kind of request of a load.
package enum LoadOperation: String, CaseIterable, Sendable {
    case put, get
    /// A put of a new key, after the last one.
    case insert
    /// An ordered listing of 1 to 100 keys, with their values.
    case scan
    /// A get, and then a put with its context.
    case readModifyWrite = "read-modify-write"
}

/// The shares of the kinds of requests in a load.
package struct OperationMix: Hashable, Sendable {
    /// The core workloads of YCSB (Cooper and others, "Benchmarking Cloud Serving Systems with YCSB", 2010).
    package enum Workload: String, CaseIterable, Sendable {
        case a, b, c, d, e, f

        /// The exponent of their distribution of keys.
        package static let skew: Double = 0.99
        /// The size of their records: ten fields of 100 bytes.
        package static let valueByteCount: Int = 1000
    }

    /// The workload whose shares these are, if any.
    package let workload: Workload?
    /// A mix has at most two kinds.
    private let first: Share
    private let second: Share

    private struct Share: Hashable, Sendable {
        let operation: LoadOperation
        let count: Int
    }

    /// Half puts, half gets.
    package static let even: OperationMix = OperationMix((.put, 50), (.get, 50))
    /// Puts only.
    package static let putOnly: OperationMix = OperationMix((.put, 1), (.get, 0))
    /// Gets only.
    package static let getOnly: OperationMix = OperationMix((.put, 0), (.get, 1))

    private init(_ first: (LoadOperation, Int), _ second: (LoadOperation, Int), of workload: Workload? = nil) {
        self.first = Share(operation: first.0, count: first.1)
        self.second = Share(operation: second.0, count: second.1)
        self.workload = workload
    }

    package init(_ workload: Workload) {
        self =
            switch workload {
            case .a: OperationMix((.put, 50), (.get, 50), of: workload)
            case .b: OperationMix((.put, 5), (.get, 95), of: workload)
            case .c: OperationMix((.put, 0), (.get, 100), of: workload)
            case .d: OperationMix((.insert, 5), (.get, 95), of: workload)
            case .e: OperationMix((.insert, 5), (.scan, 95), of: workload)
            case .f: OperationMix((.readModifyWrite, 50), (.get, 50), of: workload)
            }
    }

    /// The kinds that have a share.
    package var operations: [LoadOperation] { [first, second].filter { $0.count > 0 }.map(\.operation) }

    /// Whether any requests read keys, which have to be written first.
    package var reads: Bool { second.count > 0 }

    /// Whether the most popular keys are the last that were inserted.
    var prefersLatest: Bool { workload == .d }

    func draw(using generator: inout SeededGenerator) -> LoadOperation {
        !reads || generator.below(UInt64(first.count + second.count)) < UInt64(first.count)
            ? first.operation : second.operation
    }
}

extension OperationMix: LosslessStringConvertible {
    /// Parses `put`, `get`, or the shares of puts and gets as `10/90`, each at most 1,000 and not both 0; returns
    /// `nil` for anything else.
    package init?(_ description: String) {
        switch description {
        case "put": self = .putOnly
        case "get": self = .getOnly
        default:
            let parts = description.split(separator: "/", omittingEmptySubsequences: false)
            guard parts.count == 2, let puts = Int(parts[0]), let gets = Int(parts[1]), (0...1000).contains(puts),
                (0...1000).contains(gets), puts + gets > 0
            else { return nil }
            self.init((.put, puts), (.get, gets))
        }
    }

    /// The name of the workload, or else the text from which this mix can be parsed.
    package var description: String {
        if let workload { return "workload \(workload.rawValue)" }
        return first.count == 0 ? "get" : second.count == 0 ? "put" : "\(first.count)/\(second.count)"
    }
}

extension [Double] {
    /// Returns the smallest element that is greater than or equal to this share of the elements, or NaN if there are no
    /// elements. O(n log n).
    func quantile(_ share: Double) -> Double {
        guard !isEmpty else { return .nan }
        let sorted = sorted()
        return sorted[Swift.min(count - 1, Int((share * Double(count)).rounded(.up)) - 1)]
    }

    var mean: Double { isEmpty ? .nan : reduce(0, +) / Double(count) }

    /// The standard error of ``mean``.
    var standardError: Double {
        let mean = mean
        let squares = reduce(0) { $0 + ($1 - mean) * ($1 - mean) }
        return (squares / Double(Swift.max(1, count - 1)) / Double(Swift.max(1, count))).squareRoot()
    }
}

extension Double {
    func rounded(to digits: Int) -> Double {
        var scale = 1.0
        for _ in 0..<digits {
            scale *= 10
        }
        return (self * scale).rounded() / scale
    }
}

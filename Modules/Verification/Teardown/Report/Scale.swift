import Glibc

/// Maps the values of a chart to heights.
struct Scale {
    private let low: Double
    private let high: Double
    private let isLogarithmic: Bool
    /// The values that get a line and a label.
    let ticks: [Double]

    /// Creates a scale from 0 to a round number that is not less than `maximum`.
    ///
    /// `base` is 1024 for bytes, whose units are powers of it, and 1000 for all else.
    init(upTo maximum: Double, base: Double = 1000) {
        let maximum = max(maximum, 1e-3)
        var unit = 1.0
        while base != 1000, maximum / unit >= base { unit *= base }
        let step = Self.step(for: maximum / unit, count: 3) * unit
        low = 0
        high = (maximum / step).rounded(.up) * step
        isLogarithmic = false
        ticks = stride(from: 0, through: high + step / 2, by: step).map { $0 }
    }

    /// Creates a logarithmic scale between the powers of ten that enclose these positive values.
    init(from minimum: Double, to maximum: Double) {
        var tick = 1.0
        while tick * 10 <= minimum { tick *= 10 }
        var ticks = [tick]
        repeat {
            tick *= 10
            ticks.append(tick)
        } while tick < maximum
        low = ticks[0]
        high = tick
        isLogarithmic = true
        self.ticks = ticks
    }

    /// Returns the height of a value, from 0 to 1.
    func height(of value: Double) -> Double {
        let height = isLogarithmic ? log10(max(value, low) / low) / log10(high / low) : (value - low) / (high - low)
        return min(max(height, 0), 1)
    }

    /// Returns the round number, 1, 2 or 5 times a power of ten, by which at most `count` steps reach `range`.
    static func step(for range: Double, count: Int) -> Double {
        var power = 1e-3
        while power < 1e15 {
            for factor in [1.0, 2, 5] where power * factor * Double(count) >= range {
                return power * factor
            }
            power *= 10
        }
        return power
    }
}

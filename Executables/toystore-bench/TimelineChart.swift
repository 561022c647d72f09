import ClusterLoadGenerator
import ProcessOutput

/// The course of a run in two lines of bars, in which a stall can be seen.
struct TimelineChart {
    private static let bars: [Character] = Array("▁▂▃▄▅▆▇█")
    private static let columnLimit: Int = 60

    let seconds: [LoadTimeline.Second]

    /// The lines, with their names. A column of several seconds shows the worst of them, and `_` stands for nothing.
    var notes: [(String, String)] {
        guard seconds.count > 1 else { return [] }
        let width: Int = (seconds.count + Self.columnLimit - 1) / Self.columnLimit
        let columns: [ArraySlice<LoadTimeline.Second>] = stride(from: 0, to: seconds.count, by: width).map {
            seconds[$0...].prefix(width)
        }
        let rates: [Int] = columns.map { $0.map(\.operations).min() ?? 0 }
        let latencies: [Double] = columns.map { $0.map(\.maxLatency).max() ?? 0 }
        let range: String = [rates.min(), rates.max()].map { NumberText.grouped($0 ?? 0) }.joined(separator: " to ")
        let scale: String = width == 1 ? "each second" : "the worst of each \(width) s"
        return [
            ("answers", "\(Self.line(rates.map(Double.init)))  \(range), \(scale)"),
            ("slowest", "\(Self.line(latencies))  up to \(Figure.latency(latencies.max() ?? 0))"),
        ]
    }

    private static func line(_ values: [Double]) -> String {
        let top: Double = values.max() ?? 0
        return String(values.map { $0 > 0 ? bars[Int(($0 / top * Double(bars.count)).rounded(.up)) - 1] : "_" })
    }
}

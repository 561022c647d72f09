/// The bars of all faults of one kind, in a few lanes so that they do not overlap.
///
/// A fault that finds no free lane becomes a part of the bar before it, so there are never more bars than fit side by
/// side.
struct FaultLanes: Sendable {
    struct Bar: Sendable {
        var left: Double
        var right: Double
        /// What the run says of the first fault.
        let text: String
        /// How many faults it stands for.
        var count = 1
        /// The label and its left edge. The text is shortened if necessary; `nil` if even that does not fit.
        var label: (text: String, left: Double)?
    }

    /// The most lanes of a kind.
    static let laneLimit = 3
    /// The least width of a bar.
    static let leastWidth = 3.0
    /// The least width of a bar that gets a shortened label.
    static let leastLabel = 50.0
    /// The average width of a character in a label.
    static let characterWidth = 5.3

    private(set) var lanes: [[Bar]] = []

    /// Places faults in the order in which they began. `position` returns the coordinate of a time.
    init(_ faults: some Sequence<RunTimeline.Fault>, within limit: Double, position: (Int64) -> Double) {
        for fault in faults {
            let left = position(fault.begin)
            place(Bar(left: left, right: max(position(fault.end), left + Self.leastWidth), text: fault.text))
        }
        for lane in lanes.indices {
            addLabels(to: lane, within: limit)
        }
    }

    private mutating func place(_ bar: Bar) {
        if let free = lanes.firstIndex(where: { lane in lane.last.map { Self.labelEnd(of: $0) <= bar.left } ?? true }) {
            lanes[free].append(bar)
        } else if lanes.count < Self.laneLimit {
            lanes.append([bar])
        } else if let free = lanes.firstIndex(where: { lane in lane.last.map { $0.right + 1 <= bar.left } ?? true }) {
            lanes[free].append(bar)
        } else if let lane = lanes.indices.min(by: { Self.end(of: lanes[$0]) < Self.end(of: lanes[$1]) }),
            let last = lanes[lane].indices.last
        {
            lanes[lane][last].right = max(lanes[lane][last].right, bar.right)
            lanes[lane][last].count += 1
        }
    }

    private static func end(of lane: [Bar]) -> Double { lane.last?.right ?? 0 }

    private static func width(of bar: Bar) -> Double { Double(bar.text.count) * characterWidth + 6 }

    /// Returns the right edge of a bar with its label. A label that does not fit into the bar is drawn to its right.
    private static func labelEnd(of bar: Bar) -> Double {
        width(of: bar) <= bar.right - bar.left ? bar.right + 1 : bar.right + width(of: bar)
    }

    private mutating func addLabels(to lane: Int, within limit: Double) {
        for index in lanes[lane].indices {
            let bar = lanes[lane][index]
            let next = index + 1 < lanes[lane].count ? lanes[lane][index + 1].left : limit
            if Self.width(of: bar) <= bar.right - bar.left {
                lanes[lane][index].label = (bar.text, bar.left + 3)
            } else if bar.right + Self.width(of: bar) <= next {
                lanes[lane][index].label = (bar.text, bar.right + 3)
            } else if bar.right - bar.left >= Self.leastLabel {
                let count = Int((bar.right - bar.left - 6) / Self.characterWidth) - 1
                lanes[lane][index].label = ("\(bar.text.prefix(count))…", bar.left + 3)
            }
        }
    }
}

/// The timeline of a run as an SVG picture: panels above each other, with one axis of time.
struct TimelineDrawing {
    static let width = 1200.0
    static let left = 112.0
    static let right = width - 8

    let timeline: RunTimeline
    /// The upper edge of the next panel.
    var top = 0.0
    var panels: Markup = ""

    private init(_ timeline: RunTimeline) {
        self.timeline = timeline
    }

    /// Returns the picture. `violationTime` is marked in all panels.
    static func picture(of timeline: RunTimeline, violationTime: Int64?) -> Markup {
        var drawing = TimelineDrawing(timeline)
        drawing.addPhases()
        drawing.addAxis()
        let beginOfPanels = drawing.top
        drawing.addFaults()
        drawing.addNodes()
        drawing.addCharts()
        let end = drawing.top
        drawing.addAxis()
        var marks: Markup = ""
        if let time = violationTime {
            let x = drawing.position(Instants.clamped(time))
            let isLeft = x > width / 2
            marks = """
                <g class="violation"><path d="M\(x) \(beginOfPanels)V\(end)"/>\
                <text x="\(isLeft ? x - 4 : x + 4)" y="\(end - 4)" text-anchor="\(isLeft ? "end" : "start")">\
                rule broken at \(Quantity.seconds(time))</text></g>
                """
        }
        return """
            <svg id="timeline" viewBox="0 0 \(width) \(drawing.top)" role="img" \
            aria-label="Timeline of the run" data-left="\(left)" data-right="\(right)" \
            data-seconds="\(Double(timeline.end) / 1e9)">
            \(drawing.grid(from: beginOfPanels, to: end))\(drawing.panels)\(marks)
            <g id="cursor" visibility="hidden"><path d="M0 \(beginOfPanels)V\(end)"/><text y="\(beginOfPanels - 6)"></text></g>
            </svg>
            """
    }

    /// Returns the coordinate of a time.
    func position(_ time: Int64) -> Double {
        Self.left + (Self.right - Self.left) * min(Double(time) / Double(timeline.end), 1)
    }

    // MARK: - Time

    /// The times of the grid, in nanoseconds.
    private var ticks: [Int64] {
        let step = Scale.step(for: Double(timeline.end) / 1e9, count: 12)
        return stride(from: 0, through: Double(timeline.end) / 1e9, by: max(step, 0.1)).map { Int64($0 * 1e9) }
    }

    private func grid(from top: Double, to bottom: Double) -> Markup {
        let lines: [Markup] = ticks.map { "M\(position($0)) \(top)V\(bottom)" }
        let phases: [Markup] = timeline.phases.dropFirst().map { "M\(position($0.begin)) \(top)V\(bottom)" }
        return "<path class=\"grid\" d=\"\(lines)\"/><path class=\"border\" d=\"\(phases)\"/>"
    }

    private mutating func addAxis() {
        top += 13
        for tick in ticks {
            let x = position(tick)
            let anchor = x > Self.right - 20 ? "end" : "middle"
            panels +=
                "<text class=\"tick\" x=\"\(x)\" y=\"\(top)\" text-anchor=\"\(anchor)\">\(Quantity.seconds(tick))</text>"
        }
        top += 5
    }

    private mutating func addPhases() {
        for phase in timeline.phases {
            let (x, end) = (position(phase.begin), position(phase.end))
            let name = phase.phase.name
            let label: Markup =
                Double(name.count) * FaultLanes.characterWidth + 8 < end - x
                ? "<text x=\"\(x + 4)\" y=\"\(top + 12)\">\(name)</text>" : ""
            panels += """
                <g class="phase"><title>\(name): \(Quantity.seconds(phase.begin)) to \(Quantity.seconds(phase.end))</title>\
                <rect x="\(x)" y="\(top)" width="\(max(end - x - 1, 1))" height="16"/>\(label)</g>
                """
        }
        top += 18
    }

    // MARK: - Faults and nodes

    private mutating func addFaults() {
        guard !timeline.faults.isEmpty else { return }
        top += 4
        let byKind = Dictionary(grouping: timeline.faults, by: \.kind)
        for kind in FaultKind.allCases {
            guard let faults = byKind[kind] else { continue }
            addRowName(kind.rawValue, height: 13)
            for lane in FaultLanes(faults, within: Self.right, position: position).lanes {
                for bar in lane { add(bar) }
                top += 14
            }
            top += 2
        }
    }

    private mutating func add(_ bar: FaultLanes.Bar) {
        let more = bar.count > 1 ? ", and \(bar.count - 1) more" : ""
        let label: Markup =
            bar.label.map { "<text x=\"\($0.left)\" y=\"\(top + 9.5)\">\($0.text)</text>" } ?? ""
        panels += """
            <g class="fault"><title>\(bar.text + more)</title><rect x="\(bar.left)" y="\(top)" \
            width="\(bar.right - bar.left)" height="12" rx="1.5"/>\(label)</g>
            """
    }

    private mutating func addNodes() {
        guard !timeline.nodes.isEmpty else { return }
        top += 8
        for node in timeline.nodes {
            addRowName(node.name, height: 13)
            var lastEnd = Self.left
            // What is not up is drawn last and is never narrower than it can be seen.
            for span in node.spans where span.state == .up {
                let (x, end) = (position(span.begin), position(span.end))
                guard end - x >= 0.2 else { continue }
                panels += "<rect class=\"up\" x=\"\(x)\" y=\"\(top)\" width=\"\(end - x)\" height=\"13\"/>"
            }
            for span in node.spans where span.state != .up {
                let x = max(position(span.begin), lastEnd)
                let end = max(position(span.end), position(span.begin) + 2)
                guard end > x else { continue }
                lastEnd = end
                panels += """
                    <rect class="\(span.state.rawValue)" x="\(x)" y="\(top)" width="\(end - x)" height="13"><title>\
                    \(node.name) is \(span.state.rawValue) from \(Quantity.seconds(span.begin)) to \
                    \(Quantity.seconds(span.end))</title></rect>
                    """
            }
            top += 16
        }
    }

    private mutating func addRowName(_ name: String, height: Double) {
        panels +=
            "<text class=\"name\" x=\"\(Self.left - 6)\" y=\"\(top + height - 3)\" text-anchor=\"end\">\(name)</text>"
    }
}

extension RunPhase {
    /// The name in reports.
    var name: String { "\(self)" }
}

/// The charts below the rows of the nodes.
extension TimelineDrawing {
    /// One line or area of a chart.
    private struct Series {
        var name: String
        var style: String
        /// The value of each column; `nil` if nothing was measured in it.
        var values: [Double?]
        /// Whether the space below it is filled, down to the series before it.
        var isArea = false
    }

    mutating func addCharts() {
        let columns = timeline.columns
        let seconds = Double(timeline.columnWidth) / 1e9
        if columns.contains(where: { $0.succeeded + $0.failed + $0.unknown > 0 }) {
            addChart(
                "successful requests a second", height: 72,
                [
                    Series(
                        name: "", style: "succeeded", values: columns.map { Double($0.succeeded) / seconds },
                        isArea: true)
                ])
            addChart(
                "failed requests a second", height: 44,
                [
                    Series(
                        name: "outcome unknown", style: "unknown",
                        values: columns.map { Double($0.failed + $0.unknown) / seconds }, isArea: true),
                    Series(
                        name: "without effect", style: "failed", values: columns.map { Double($0.failed) / seconds },
                        isArea: true),
                ])
        }
        let latencies = columns.compactMap(\.latencies)
        if let least = latencies.map(\.median).min(), let most = latencies.map(\.maximum).max() {
            func values(_ part: (RequestTally.Latencies) -> Int64) -> [Double?] {
                columns.map { $0.latencies.map { Double(max(part($0), 1)) } }
            }
            addChart(
                "latency of successful requests", height: 120,
                [
                    Series(name: "maximum", style: "maximum", values: values(\.maximum)),
                    Series(name: "p99", style: "p99", values: values(\.p99)),
                    Series(name: "p50", style: "median", values: values(\.median)),
                ], scale: Scale(from: Double(max(least, 1)), to: Double(most))
            ) { Quantity.latency(Int64($0)) }
        }
        let nodes = timeline.nodes.filter { $0.memory.contains { $0 != nil } }
        guard !nodes.isEmpty else { return }
        let memory = nodes.map { Series(name: $0.name, style: Self.style(of: $0), values: $0.memory) }
        addChart(
            "memory", height: 72, memory,
            scale: Scale(upTo: nodes.map(\.peakMemory).max() ?? 0, base: 1024), label: Quantity.bytes)
        addChart(
            "processors in use", height: 72,
            nodes.map { Series(name: $0.name, style: Self.style(of: $0), values: $0.processors) }
        ) { Quantity.decimal($0, places: 2) }
    }

    private static func style(of node: NodeTimeline) -> String {
        "node c\(node.host % 8)" + (node.host / 8 % 2 == 1 ? " dashed" : "")
    }

    private mutating func addChart(
        _ title: String, height: Double, _ series: [Series], scale: Scale? = nil,
        label: (Double) -> String = { Quantity.decimal($0, places: 2) }
    ) {
        let scale = scale ?? Scale(upTo: series.flatMap { $0.values.compactMap(\.self) }.max() ?? 0)
        top += 20
        panels += "<text class=\"title\" x=\"\(Self.left)\" y=\"\(top - 5)\">\(title)"
        for one in series where !one.name.isEmpty {
            panels +=
                "<tspan class=\"key \(one.style)\" dx=\"12\">\(one.isArea ? "■" : "━") </tspan><tspan>\(one.name)</tspan>"
        }
        panels += "</text>"
        for tick in scale.ticks {
            let y = top + height * (1 - scale.height(of: tick))
            panels += """
                <path class="grid" d="M\(Self.left) \(y)H\(Self.right)"/>\
                <text class="tick" x="\(Self.left - 6)" y="\(y + 3.5)" text-anchor="end">\(label(tick))</text>
                """
        }
        for one in series {
            let path = one.isArea ? area(one, scale, height) : line(one, scale, height)
            panels += "<path class=\"\(one.isArea ? "area" : "line") \(one.style)\" d=\"\(path)\"/>"
        }
        top += height
    }

    /// Returns a line through the values at the centers of their columns. Columns without a value interrupt it.
    private func line(_ series: Series, _ scale: Scale, _ height: Double) -> Markup {
        var path: Markup = ""
        var isOpen = false
        for (column, value) in series.values.enumerated() {
            guard let value else {
                isOpen = false
                continue
            }
            let x = position(Int64(column) * timeline.columnWidth + timeline.columnWidth / 2)
            let y = top + height * (1 - scale.height(of: value))
            // A value without neighbours becomes a short line, because a point would not be seen.
            path += isOpen ? "L\(x) \(y)" : "M\(x - 1) \(y)H\(x)"
            isOpen = true
        }
        return path
    }

    /// Returns the outline of the columns.
    private func area(_ series: Series, _ scale: Scale, _ height: Double) -> Markup {
        var path: Markup = "M\(Self.left) \(top + height)"
        var lastY = -1.0
        for (column, value) in series.values.enumerated() {
            let y = top + height * (1 - scale.height(of: value ?? 0))
            if y != lastY { path += "V\(y)" }
            path += "H\(position(Int64(column + 1) * timeline.columnWidth))"
            lastY = y
        }
        path += "V\(top + height)Z"
        return path
    }
}

import Histories
import ProcessOutput

/// A page that shows what happened in a run, and when.
///
/// It is one HTML file that needs no other: it works offline, in light and dark, and on paper.
struct RunReport {
    let summary: RunSummary
    let timeline: RunTimeline

    /// Creates the report of a run from its events, with their times in nanoseconds since its beginning, and from the
    /// history that resulted from them. O(n log n) in the requests.
    init(_ events: [(time: Int64, event: RunEvent)], _ history: History, _ summary: RunSummary) {
        self.summary = summary
        timeline = RunTimeline(events, history, plan: summary.plan)
    }

    /// The file.
    var html: String {
        let title = "\(summary.system) under faults, seed \(summary.seed)"
        let page: Markup = """
            <!DOCTYPE html>
            <html lang="en">
            <head>
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
            <title>\(summary.violation.map { "\($0.invariant.name): " } ?? "")\(title)</title>
            <style>
            \(Self.style)
            </style>
            </head>
            <body>
            <h1>\(title)</h1>
            \(verdict)
            <p class="facts">\(facts)</p>
            \(repetition)
            <figure>
            \(TimelineDrawing.picture(of: timeline, violationTime: summary.violationTime))
            <figcaption>Nodes: <span class="key up">■</span> up <span class="key paused">■</span> paused \
            <span class="key down">■</span> down. Requests are shown when they end, in columns of \
            \(Quantity.seconds(timeline.columnWidth)). Times are seconds since the beginning of the run.</figcaption>
            </figure>
            \(story)
            <div class="tables">
            \(tables)
            </div>
            \(faultList)
            <script>
            \(Self.script)
            </script>
            </body>
            </html>

            """
        return page.text
    }

    // MARK: - Verdict

    private var verdict: Markup {
        guard let violation = summary.violation else {
            guard summary.isComplete else {
                return """
                    <div class="verdict unfinished"><strong>The run has not reached its end.</strong>
                    <p>No rule was broken until then. Whether all acknowledged writes are there was not checked.</p></div>
                    """
            }
            let loss: Markup =
                summary.lossTime.map {
                    "<p>Strict reads were checked until \(Quantity.seconds($0)), because a node may have forgotten writes.</p>"
                } ?? ""
            return "<div class=\"verdict passed\"><strong>No rule was broken.</strong>\(loss)</div>"
        }
        let place = violation.key.map { " of the key \($0)" } ?? ""
        let time = summary.violationTime.map { " at \(Quantity.seconds($0))" } ?? ""
        let link: Markup = violation.story.isEmpty ? "" : "<p><a href=\"#story\">The story\(place)</a></p>"
        // The last lines of a node's output follow on lines of their own.
        let lines = violation.what.split(separator: "\n", maxSplits: 1).map(String.init)
        let output: Markup = lines.count > 1 ? "<pre>\(lines[1])</pre>" : ""
        return """
            <div class="verdict broken"><strong>Broken\(time): \(violation.invariant.name)</strong>
            <p>The rule: \(violation.invariant.sentence).</p>
            <p>What happened: \(lines.first ?? "")</p>
            \(output)\(link)
            </div>
            """
    }

    private var repetition: Markup {
        summary.command.isEmpty ? "" : "<p>The same clients and faults again: <code>\(summary.command)</code></p>"
    }

    private var facts: String {
        let requests = timeline.requests.reduce(0) { $0 + $1.tally.count }
        let rate = Double(requests) * 1e9 / Double(timeline.end)
        return [
            Self.plural(timeline.nodes.count, "node"), Quantity.seconds(timeline.end),
            Self.plural(requests, "request") + " (\(Quantity.decimal(rate, places: rate < 10 ? 1 : 0)) a second)",
            Self.plural(timeline.faults.count, "fault"),
        ].joined(separator: " · ") + (summary.atomicCalls.map { " · atomic operations: \($0)" } ?? "")
    }

    private static func plural(_ count: Int, _ noun: String) -> String {
        "\(NumberText.grouped(count)) \(noun)\(count == 1 ? "" : "s")"
    }

    private var story: Markup {
        guard let violation = summary.violation, !violation.story.isEmpty else { return "" }
        let heading = violation.key.map { "The story of the key \($0)" } ?? "What happened before"
        let lines: [Markup] = violation.story.map { line in
            line.hasPrefix(Story.mark)
                ? "<mark>\(line)</mark>\n" : line.contains(" ── ") ? "<b>\(line)</b>\n" : "\(line)\n"
        }
        return """
            <section id="story"><h2>\(heading)</h2>
            <p>What happened to the cluster is bold, and the requests involved in the violation are marked.</p>
            <pre class="story">\(lines)</pre></section>
            """
    }
}

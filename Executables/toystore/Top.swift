import ArgumentParser
import ClusterClient
import CommandSupport
import ProcessOutput
import StateMachines

/// Shows the load of the members as it changes.
struct Top: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Watch the load of members, databases and tables.", usage: "toystore top [<options>]",
        discussion: """
            A request counts at the member that has received it from the client, and any write counts as a put. The \
            latencies are those of about the last ten seconds. On a terminal, the display runs until q or Ctrl-C is \
            pressed. In a pipe, or with --json, one measurement is printed, or --count of them; as JSON, each is one line.
            """)

    @Option(
        help: ArgumentHelp("The time between two measurements. (default: 1s)", valueName: "duration"),
        transform: Parse.interval)
    var every: Duration?
    @Option(help: ArgumentHelp("End after this many measurements; 0 for never.", valueName: "number"))
    var count: Int?
    @Option(help: ArgumentHelp("The order of the members.", valueName: "order")) var sort = LoadReport.Order.name

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    /// How often the display looks at the keyboard and at the terminal's size.
    private static let glance: Duration = .milliseconds(100)

    private var interval: Duration { every ?? .seconds(1) }

    func validate() throws {
        guard (count ?? 0) >= 0 else { throw ValidationError("--count must not be negative.") }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let first = try await sample(on: console)
        if console.screen.size != nil, console.understandsCodes, !cluster.json, count == nil {
            try await display(from: first, on: console)
        } else {
            try await list(from: first, on: console)
        }
    }

    /// Prints one measurement after another.
    private func list(from first: LoadReport.Sample, on console: Console) async throws(CommandFailure) {
        var (previous, printed) = (first, 0)
        while count == 0 || printed < count ?? 1 {
            guard (try? await Task.sleep(until: previous.time + interval)) != nil else { return }
            let current = try await sample(on: console)
            let report = LoadReport(current, since: previous, order: sort)
            try console.write(cluster.json ? report.line : (printed > 0 ? "\n" : "") + report.text(for: console.screen))
            (previous, printed) = (current, printed + 1)
        }
    }

    /// Shows the latest measurement on the whole terminal. It outlasts the restart of the node that is asked.
    private func display(from first: LoadReport.Sample, on console: Console) async throws(CommandFailure) {
        let terminal = FullScreen()
        defer { terminal.close() }
        var previous = first
        var latest = Result<LoadReport, CommandFailure>.success(LoadReport(first, since: nil, order: sort))
        var due = first.time + interval
        var drawn: Screen?
        while !terminal.wasAskedToQuit() {
            if due <= .now {
                due = .now + interval
                do throws(CommandFailure) {
                    let current = try await sample(on: console)
                    latest = .success(LoadReport(current, since: previous, order: sort))
                    previous = current
                } catch {
                    latest = .failure(error)
                }
                drawn = nil
            }
            let screen = console.screen
            if screen != drawn, let lines = screen.size?.lines {
                let text =
                    switch latest {
                    case .success(let report): report.text(for: screen, lines: lines)
                    case .failure(let failure): screen.wrapped(screen.styled(failure.message, .bad))
                    }
                try console.write(terminal.frame(text, lines: lines))
                drawn = screen
            }
            guard (try? await Task.sleep(until: min(due, .now + Self.glance))) != nil else { return }
        }
    }

    private func sample(on console: Console) async throws(CommandFailure) -> LoadReport.Sample {
        // The members answer at once, but the node may then wait a second for one that is silent.
        let time = ContinuousClock.now
        return LoadReport.Sample(status: try await cluster.status(on: console), time: time)
    }
}

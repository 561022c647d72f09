import ClusterMessages
import CommandSupport
import ProcessOutput

/// How far each site is behind, formatted as a table.
struct SiteReport {
    let sites: [SiteStatus]

    /// Returns the table after an empty line, or nothing if the cluster has no sites.
    func section(for screen: Screen) -> String {
        guard !sites.isEmpty else { return "" }
        var table = Table(columns: [.left, .left, .right, .right])
        table.add(header: ["SITE", "STATE", "WRITES WAITING", "BEHIND"], optional: [])
        for site in sites {
            let state: String = !site.reachable ? "unreachable" : site.localQuorum ? "up" : "no local quorum"
            func figure(_ text: String) -> String {
                site.allReported && !site.predatesRestart
                    ? text : site.pendingWrites > 0 ? "at least \(text)" : "unknown"
            }
            table.add([
                site.name, state, figure(Quantity.count(UInt64(clamping: site.pendingWrites))),
                figure(Quantity.seconds(Double(site.behindSeconds))),
            ])
        }
        return "\n" + table.text(for: screen)
    }
}

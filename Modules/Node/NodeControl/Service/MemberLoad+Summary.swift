import ClusterMessages

extension MemberLoad {
    /// Creates the load that a member has reported.
    package init(_ summary: LoadSummary) {
        self.init()
        gets = Int(clamping: summary.gets)
        puts = Int(clamping: summary.puts)
        failures = Int(clamping: summary.failures)
        p50Microseconds = summary.p50Microseconds == 0 ? nil : Int(clamping: summary.p50Microseconds)
        p99Microseconds = summary.p99Microseconds == 0 ? nil : Int(clamping: summary.p99Microseconds)
    }
}

/// All metrics of a node. The text formats, the metrics for swift-metrics, and the tables in `Metrics.md` are derived
/// from this list.
package enum MetricCatalogue {
    /// The metrics by subject.
    package static let sections: [(title: String, metrics: [Metric])] = [
        ("Requests", requests), ("Atomic operations", atomicOperations),
        ("Atomic databases", databases), ("Tables", tables), ("Connections", connections),
        ("Node and membership", membership), ("Sites", sites), ("Gossip", gossip), ("Hints and transfers", transfers),
        ("Repair", repair), ("Reaping and quarantine", reaping), ("Storage", storage), ("Damage", damage),
        ("Archive and standby", archive), ("Security", security), ("Process", process),
    ]

    /// All metrics, in the order of the sections.
    package static let all = sections.flatMap(\.metrics)

    /// These have the names that Prometheus' own client libraries use.
    private static let process: [Metric] = [
        .process(.counter, "process_cpu_seconds_total", "CPU time in user and system mode.") { $0.cpuSeconds },
        .process(.gauge, "process_resident_memory_bytes", "Resident memory.") { $0.residentBytes },
        .process(.gauge, "process_virtual_memory_bytes", "Virtual memory.") { $0.virtualBytes },
        .process(.gauge, "process_threads", "Threads of the process.") { $0.threads },
        .process(.gauge, "process_open_fds", "Open files and sockets.") { $0.openDescriptors },
        .process(.gauge, "process_max_fds", "The limit of open files and sockets.") { $0.descriptorLimit },
        .process(.gauge, "process_start_time_seconds", "The time at which the process started, since 1970.") { _ in
            ProcessReadings.startTime
        },
    ]
}

import ClusterMessages

extension MetricCatalogue {
    static let commandDuration: Metric = durations(
        "toystore_database_command_duration_seconds", "Their durations, except for commands that can block.",
        of: .database)

    static let databases: [Metric] = [
        outcomes("toystore_database_commands_total", "Commands at the atomic Redis port.", of: .database),
        commandDuration,
        size("toystore_database_keys", "Keys of a database.", of: .database) { $0.items },
        size("toystore_database_size_bytes", "The estimated size of one copy.", of: .database) { $0.bytes },
    ]

    static let tables: [Metric] = [
        TableCalls.total, TableCalls.duration, TableCalls.collisions,
        outcomes("toystore_table_calls_total", "Calls for each of this node's busiest tables.", of: .table),
        durations("toystore_table_call_duration_seconds", "Their durations.", of: .table),
        size("toystore_table_items", "Items of a table.", of: .table) { $0.items },
        size("toystore_table_size_bytes", "Their estimated size, without indexes.", of: .table) { $0.bytes },
        size("toystore_table_stream_records", "Records in its streams.", of: .table) { $0.streamRecords },
        size("toystore_table_stream_size_bytes", "Their size.", of: .table) { $0.streamBytes },
        size("toystore_table_outbox_bytes", "Changes on their way into its streams.", of: .table) { $0.outboxBytes },
        trigger("toystore_trigger_lag_seconds", "The age of the oldest record that a trigger has not had.") {
            Series($0.labels, $0.lag)
        },
        trigger("toystore_trigger_records_behind", "The number of those records.") {
            Series($0.labels, $0.recordsBehind)
        },
        trigger("toystore_trigger_gaps", "How often it has passed changes without delivering them, or is going to.") {
            Series($0.labels, $0.gaps)
        },
        trigger("toystore_trigger_running", "1 if a copy of it has the lease.") { Series($0.labels, $0.isRunning) },
    ]

    private static func trigger(
        _ name: String, _ help: String, _ read: @escaping @Sendable (NodeReadings.Trigger) -> Series?
    ) -> Metric {
        .gauge(name, help, labels: [DataUsage.Kind.table.rawValue, "trigger"]) { node -> [Series?] in
            node.runtime.triggers.map(read)
        }
    }

    private static func outcomes(_ name: String, _ help: String, of kind: DataUsage.Kind) -> Metric {
        Metric(name: name, kind: .counter, help: help, labels: [kind.rawValue, "outcome"]) { sources in
            sources.meters(of: kind).busiest.flatMap { meter -> [Series] in
                CallOutcome.allCases.compactMap { Series([meter.name, "\($0)"], meter.total[$0]) }
            }
        }
    }

    private static func durations(_ name: String, _ help: String, of kind: DataUsage.Kind) -> Metric {
        Metric(name: name, kind: .histogram, help: help, labels: [kind.rawValue]) { sources in
            sources.meters(of: kind).busiest.map { Series(labels: [$0.name], value: .distribution($0.total.latencies)) }
        }
    }

    private static func size(
        _ name: String, _ help: String, of kind: DataUsage.Kind, _ read: @escaping @Sendable (DataUsage) -> Int?
    ) -> Metric {
        .gauge(name, help, labels: [kind.rawValue]) { node -> [Series?] in
            node.runtime.sizes.filter { $0.kind == kind }.map { Series([$0.name], read($0)) }
        }
    }
}

extension MetricSources {
    fileprivate func meters(of kind: DataUsage.Kind) -> UsageMeters {
        kind == .table ? recorder.tables : recorder.databases
    }
}

extension Metric {
    /// Whether its first label is the name of a table.
    var namesTables: Bool { labels.first == DataUsage.Kind.table.rawValue }
}

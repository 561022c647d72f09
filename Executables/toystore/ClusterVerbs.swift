import ArgumentParser
import ClusterClient
import ClusterMessages
import CommandSupport
import ProcessOutput
import StateMachines

/// Shows the members and the transfers in progress.
struct Status: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Show the members, their data, and transfers.",
        usage: "toystore status [--wide] [--check | --can-stop] [--ignore <kind>] [<options>]")

    @Flag(help: "Include IDs, free space, former members and the epoch, however narrow the terminal is.") var wide =
        false
    @Flag(help: "Exit with 1 unless the cluster is healthy, and say why not.") var check = false
    @Flag(help: "Exit with 1 unless any one member can be stopped now without an outage, and say why not.")
    var canStop: Bool = false
    @Option(
        help: ArgumentHelp(
            "A kind of problem that passes the check, such as archive; may be repeated.", valueName: "kind"))
    var ignore: [String] = []

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func validate() throws {
        let kinds = HealthProblem.Kind.allCases.map(\.rawValue)
        guard ignore.allSatisfy({ (check || canStop) && kinds.contains($0) }) else {
            throw ValidationError("--ignore needs --check, and one of these kinds: \(kinds.joined(separator: ", ")).")
        }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let json = try await cluster.withClient(on: console, to: "get the cluster's status") {
            (client) async throws(ClientFailure) in
            try await client.statusJSON()
        }
        if cluster.json {
            try console.write(json: json)
            guard check || canStop else { return }
        }
        let status = try NodeJSON.decode(ClusterStatus.self, from: json)
        if !cluster.json {
            try console.write(StatusReport(status, isWide: wide).text(for: console.screen))
        }
        guard check || canStop else { return }
        guard let problems = status.problems else {
            throw CommandFailure(
                .cannotServe, "the node's answer has no health check. Make sure that it has the release of toystore.")
        }
        // These do not make a stop unsafe, and a restart may be their remedy.
        let harmless: [HealthProblem.Kind] = check ? [] : [.archive, .trigger, .room, .size, .access]
        let ignored: [String] = ignore + harmless.map(\.rawValue)
        var reasons: [String] = problems.filter { !ignored.contains($0.kind) }.map(\.message)
        if canStop, reasons.isEmpty, let lack = status.lackOfSpareCopy { reasons = [lack] }
        if !reasons.isEmpty { throw CommandFailure(.no, reasons.joined(separator: "\n")) }
    }
}

/// Shows how the partitions are distributed.
struct Ring: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Show how the partitions are distributed.", usage: "toystore ring [<options>]",
        discussion: "With --json, prints the owners of every partition in order.")

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        let (ring, status) = try await cluster.withClient(on: console, to: "get the ring") {
            (client) async throws(ClientFailure) in
            (try await client.ringJSON(), cluster.json ? nil : try await client.statusJSON())
        }
        guard let status else { return try console.write(json: ring) }
        let report = RingReport(
            try NodeJSON.decode(RingStatus.self, from: ring),
            members: try NodeJSON.decode(ClusterStatus.self, from: status).members)
        try console.write(report.text(for: console.screen))
    }
}

/// Shows where a key is stored.
struct Locate: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Show where a key is stored.", usage: "toystore locate [<options>] <key>")

    @OptionGroup var keyOptions: KeyOptions

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        let key = try keyOptions.decoded()
        let json = try await cluster.withClient(on: console, to: "locate \(key.quoted)") {
            (client) async throws(ClientFailure) in
            try await client.locationJSON(of: key.bytes)
        }
        guard !cluster.json else { return try console.write(json: json) }
        let report = LocationReport(try NodeJSON.decode(KeyLocation.self, from: json), of: key)
        try console.write(report.text(for: console.screen))
    }
}

extension ConnectionOptions {
    /// Returns the cluster as the first node that answers sees it.
    func status(on console: Console, to purpose: String = "get the cluster's status") async throws(CommandFailure)
        -> ClusterStatus
    {
        let json = try await withClient(on: console, to: purpose) {
            (client) async throws(ClientFailure) in
            try await client.statusJSON()
        }
        return try NodeJSON.decode(ClusterStatus.self, from: json)
    }
}

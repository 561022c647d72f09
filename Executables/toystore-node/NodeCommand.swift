import ArgumentParser
import FoundationEssentials
import NodeSettings
import ProcessOutput
import StateMachines

/// Runs one node of a cluster.
@main
struct NodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "toystore-node",
        abstract: "Run one node of a Toystore cluster: storage, gossip, RPC and HTTP in one process.",
        usage: "toystore-node [<options>]",
        discussion: """
            Every setting but --config is also a key of the configuration file (--http-port is http-port), and \
            each is an environment variable (TOYSTORE_HTTP_PORT). An option overrides the environment, which overrides \
            the file. An unknown setting or an invalid value is rejected, with the place where it was found.

            The node prints a line that starts with “ready” once it serves, and logs to standard error. On SIGTERM or SIGINT \
            it finishes the requests in flight and exits with 0. SIGHUP only makes it read its secret and \
            certificates again.

            EXIT STATUS:
              0  stopped by SIGTERM, SIGINT or toystore leave
              1  the node could not start, or had to stop
              2  wrong usage or invalid configuration

            EXAMPLES:
              A cluster of one:
                toystore-node
              Three nodes on one host:
                toystore-node --host 127.0.0.1
                toystore-node --host 127.0.0.2 --seed 127.0.0.1
                toystore-node --host 127.0.0.3 --seed 127.0.0.1
              Two machines in a network in which you trust everybody:
                toystore-node --host 10.0.0.1 --insecure
                toystore-node --seed 10.0.0.1
              Check a configuration file without starting a node:
                toystore-node --config node.yaml --print-config
            """,
        version: Release.version)

    typealias Configuration = DaemonConfiguration
    typealias Options = SettingOptions

    @OptionGroup(title: Configuration.AddressSettings.title) var addresses: Options<Configuration.AddressSettings>
    @OptionGroup(title: Configuration.ClusterSettings.title) var cluster: Options<Configuration.ClusterSettings>
    @OptionGroup(title: Configuration.StorageSettings.title) var storage: Options<Configuration.StorageSettings>
    @OptionGroup(title: Configuration.RequestSettings.title) var requests: Options<Configuration.RequestSettings>
    @OptionGroup(title: Configuration.SecuritySettings.title) var security: Options<Configuration.SecuritySettings>
    @OptionGroup(title: Configuration.ProcessSettings.title) var process: Options<Configuration.ProcessSettings>

    @Flag(help: "Print the effective configuration as YAML, and exit.")
    var printConfig = false

    /// The settings that are given as options, by their keys.
    var arguments: [String: [String]] {
        [addresses.given, cluster.given, storage.given, requests.given, security.given, process.given]
            .reduce(into: [:]) { all, section in all.merge(section) { $1 } }
    }

    func run() async throws {
        var configuration = try await DaemonConfiguration.loadFollowingSeeds(
            arguments: arguments, environment: ProcessInfo.processInfo.environment,
            readFile: { path throws(TextFile.Failure) in try TextFile.read(path) })
        if printConfig {
            print(configuration.yaml, terminator: "")
        } else {
            try configuration.checkExposure()
            try configuration.checkSecurityFiles()
            try configuration.checkSentinel()
            try await configuration.openArchive()
            try await serve(configuration)
        }
    }

    /// Runs the command. Exits with 2 for wrong usage, like `toystore`.
    static func main() async {
        let arguments = ProgramStart.arguments(of: "toystore-node")
        // A configuration that was not printed is not a success.
        if !arguments.contains("--print-config") { EarlySignals.install() }
        do {
            #if PlantedBugs
            try PlantedBugVariable.apply()
            #endif
            try await parse(arguments).run()
            ProgramEnd.exit(0, of: "toystore-node")
        } catch {
            let isUsage = error is ConfigurationFailure || exitCode(for: error) == .validationFailure
            ProgramEnd.exit(
                isUsage ? 2 : exitCode(for: error).rawValue, saying: fullMessage(for: error), of: "toystore-node")
        }
    }
}

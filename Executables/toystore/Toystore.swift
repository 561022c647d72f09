import ArgumentParser
import CommandSupport
import ProcessOutput
import StateMachines

/// The command line for a cluster.
@main
struct Toystore: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "toystore",
        abstract: "Read and write data in a Toystore cluster, and operate the cluster.",
        discussion: """
            Any node of a cluster can answer. --node names one or several: if one cannot be reached, the next is tried. \
            Without --node, the variable TOYSTORE_NODE is used, and without that 127.0.0.1:7400.

            A cluster with a secret needs a login: --secret-file, or --token-file with --tls-ca. Without these, the \
            variables TOYSTORE_TOKEN, TOYSTORE_TLS_CA and TOYSTORE_SECRET_FILE are used.

            With --json, every command prints its result as JSON, and a failure as JSON on the standard error. On a \
            terminal, tables are fitted to its width, and have colours unless NO_COLOR is set.

            EXIT STATUS:
              0  done
              1  not found, several siblings, a failed condition, a refused change, or a watch that cannot continue
              2  wrong usage, or a restore that needs --revive or --no-revive to go on
              3  the cluster cannot serve the request, or cannot be reached
              4  not all of the output could be written, or the files of a backup or an archive could not be used
              5  an increment or a write with --atomic may or may not have taken effect
              6  the login or the request was denied
            SIGINT and SIGTERM end a command; a shell then reports 130 or 143.

            EXAMPLES:
              toystore put greeting hello
              toystore get greeting
              toystore put photo --file photo.jpg --content-type image/jpeg
              toystore get photo > copy.jpg
              toystore put session/7 - --ttl 15m < session.json
              toystore get cart --all | jq .
              toystore put owner/7 ann --if-absent
              toystore increment visits
              toystore keys --prefix user/ --values
              toystore watch --prefix user/ --existing
              toystore get --key-encoding percent %FF%00%2A
              toystore status --node 10.0.0.1 --node 10.0.0.2
              toystore top --sort latency
              toystore plan --leave n3 --weight n1=200
              toystore leave n3 --stop
              toystore remove n3 --wait
            """,
        version: Release.version,
        groupedSubcommands: [
            CommandGroup(
                name: "Data",
                subcommands: [
                    Get.self, Put.self, Delete.self, Increment.self, Keys.self, Watch.self, Databases.self, Tables.self,
                    Streams.self,
                    Export.self, Import.self, Lock.self, Trigger.self,
                ]),
            CommandGroup(
                name: "Inspection", subcommands: [Status.self, Top.self, Ring.self, Locate.self, Explain.self]),
            CommandGroup(
                name: "Membership",
                subcommands: [
                    Plan.self, Commit.self, Leave.self, Remove.self, Replace.self, Weight.self, Zone.self, Wait.self,
                ]),
            CommandGroup(name: "Maintenance", subcommands: [Repair.self, Verify.self, Reap.self, Quarantine.self]),
            CommandGroup(name: "Backup", subcommands: [Backup.self, Archive.self, Restore.self, Promote.self]),
            CommandGroup(name: "Security", subcommands: [Secret.self, Authority.self, Tokens.self, Security.self]),
        ])

    static func main() async {
        let arguments = ProgramStart.argumentBytes(of: "toystore")
        if CommandLine.arguments.first == KeeperProcess.name { await KeeperProcess.serve(arguments) }
        Console.system.interruption.listen()
        let status = await Program.run(bytes: arguments, on: .system)
        ProgramEnd.exit(status.rawValue, of: "toystore")
    }
}

import ArgumentParser
import ClusterMessages
import CommandSupport

/// Shows what changes to the membership would do, and applies them.
struct Plan: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Show what changes to the membership would do.",
        usage: """
            toystore plan [--leave <member>] … [--remove <member>] … [--replace <member>=<new>] … [--weight <member>=<weight>] …
                          [--zone <member>=<zone>] … [--admit <member>] … [--commit] [<options>]
            toystore plan --balance-tables [--commit] [<options>]
            """,
        discussion: """
            Shows the partitions that move, their size, and how long that takes. On a terminal, asks whether to apply the \
            changes. Members are given by name, by ID, or by the first digits of the ID.
            """)

    @Option(help: ArgumentHelp("A member that leaves; may be repeated.", valueName: "member"))
    var leave: [String] = []
    @Option(help: ArgumentHelp("A member to remove; may be repeated.", valueName: "member"))
    var remove: [String] = []
    @Option(
        help: ArgumentHelp(
            "A new member that takes the place of another; may be repeated.", valueName: "member=new"),
        transform: Parse.replacement)
    var replace: [RequestedChange] = []
    @Option(
        help: ArgumentHelp("A new weight for a member; may be repeated.", valueName: "member=weight"),
        transform: Parse.weight)
    var weight: [RequestedChange] = []
    @Option(
        help: ArgumentHelp("A new zone for a member; may be repeated.", valueName: "member=zone"),
        transform: Parse.zone)
    var zone: [RequestedChange] = []
    @Option(help: ArgumentHelp("A waiting member that gets a share of the data; may be repeated.", valueName: "member"))
    var admit: [String] = []
    @Flag(help: "Spread tables evenly in a cluster that release 0.6 or an earlier one has created.")
    var balanceTables: Bool = false
    @Flag(help: "Apply the changes without asking.") var commit = false

    @OptionGroup var changing: ChangeOptions

    private var changes: [RequestedChange] {
        leave.map { .leave($0) } + remove.map { .remove($0) } + replace + weight + zone + admit.map { .admit($0) }
    }

    func validate() throws {
        guard changes.isEmpty || !balanceTables else { throw ValidationError("--balance-tables is a plan of its own.") }
        guard !changes.isEmpty || balanceTables else {
            throw ValidationError("Give a change: --leave, --remove, --replace, --weight, --zone or --admit.")
        }
    }

    func run(on console: Console) async throws(CommandFailure) {
        try await changing.run(changes, balancesTables: balanceTables, commits: commit, on: console)
    }
}

/// Applies a plan that was made earlier.
struct Commit: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Apply a plan exactly as it was shown.", usage: "toystore commit [<options>] <plan>",
        discussion: """
            This lets one person plan a change and another apply it. If the membership has changed in between, nothing \
            is applied: the command shows the new plan, and exits with 1.
            """)

    @Argument(help: "The token that toystore plan has printed.") var plan: String

    @OptionGroup var changing: ChangeOptions

    func run(on console: Console) async throws(CommandFailure) {
        try await changing.apply(plan, on: console)
    }

    /// Returns the command line that applies a plan.
    static func command(for token: String, accepting risks: [String] = []) -> String {
        // A token can begin with a dash, and would be taken for an option.
        "toystore commit" + risks.map { " --force \($0)" }.joined() + (token.hasPrefix("-") ? " -- " : " ") + token
    }
}

/// Lets a new member take the place of another.
struct Replace: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Let a new member take the place of another.", usage: "toystore replace [<options>] <member> <new>",
        discussion: """
            Start the new node with --join manual first. With the weight and the zone of the old member, it gets \
            exactly its partitions, so no others move. The old member leaves if it can be reached, and is removed \
            otherwise.
            """)

    @Argument(help: "The member that goes.") var member: String
    @Argument(help: "The waiting or joining member that takes its place.") var new: String

    @OptionGroup var changing: ChangeOptions

    func run(on console: Console) async throws(CommandFailure) {
        try await changing.run([.replace(member, with: new)], commits: true, on: console)
    }
}

/// Removes members.
struct Remove: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Remove members that will not return.",
        usage: "toystore remove [<options>] <member> …",
        discussion: """
            The others restore their copies. Members are given by name, by ID, or by the first digits of the ID. If a \
            new member has the same name, the one that cannot be reached is removed. On a terminal, it asks before it \
            removes a member that is running.
            """)

    @Argument(help: "The members to remove.") var member: [String]

    @OptionGroup var changing: ChangeOptions

    func run(on console: Console) async throws(CommandFailure) {
        try await changing.run(member.map { .remove($0) }, commits: true, guardsRunningMembers: true, on: console)
    }
}

/// Changes the weight of a member.
struct Weight: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Change a member's share of the data.", usage: "toystore weight [<options>] <member> <weight>",
        discussion: "The share is in proportion to the weight, which is 100 by default.")

    @Argument(help: "The member.") var member: String
    @Argument(help: "The new weight, from 1 to 10000.") var weight: Int

    @OptionGroup var changing: ChangeOptions

    func run(on console: Console) async throws(CommandFailure) {
        try await changing.run([.weight(weight, of: member)], commits: true, on: console)
    }
}

/// Changes the zone of a member.
struct Zone: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Put a member into another zone.", usage: "toystore zone [<options>] <member> <zone>",
        discussion: "The copies of a key are in different zones if possible.")

    @Argument(help: "The member.") var member: String
    @Argument(help: "The new zone, of at most 64 bytes.") var zone: String

    @OptionGroup var changing: ChangeOptions

    func run(on console: Console) async throws(CommandFailure) {
        try await changing.run([.zone(zone, of: member)], commits: true, on: console)
    }
}

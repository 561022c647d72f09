import ArgumentParser
import ModelChecker

/// Runs the model checker on atomic operations.
struct ExploreRegistersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explore-registers",
        abstract: "Tries every order of two increments of one key, a change of members and the loss of a disk.",
        discussion: """
            A, B and C own the key at first, and a change moves it from C to D. Prints the number of states, or the steps \
            that lead to a violation, and exits with 1 if there is one. A restored disk during a change takes minutes and \
            several GB.
            """)

    @Option(help: "What an operator does.")
    var change = RegisterScenario.Change.join

    @Option(help: "What happens to the disk of the victim.")
    var loss = RegisterScenario.Loss.removed

    @Option(help: "The node that loses its disk: a, b, c or d.")
    var victim = "a"

    @Option(
        parsing: .unconditional, help: "Increments, 1 to 3. Any owner or holder may propose each, and has one attempt.")
    var increments = 2

    @Flag(help: "Add a strict read.")
    var read = false

    @Option(parsing: .unconditional, help: "Times that any node merges the copy of any other, 0 to 3.")
    var repairs = 0

    @Option(help: "A rule to do without, to see its counterexample.")
    var without: [RegisterScenario.Rule] = []

    @Option(parsing: .unconditional, help: "Stop after this many states; each takes up to 100 bytes.")
    var states = 100_000_000

    func run() throws {
        guard let node = RegisterScenario.Node.allCases.dropLast().first(where: { "\($0)" == victim }) else {
            throw ValidationError("--victim: a, b, c or d")
        }
        guard node != .d || change != .none && change != .shrink else {
            throw ValidationError("--victim: d is a member only with --change join, leave or replace")
        }
        guard (1...3).contains(increments) else { throw ValidationError("--increments: 1 to 3") }
        guard increments > 1 || read else { throw ValidationError("--increments: one cannot fail without --read") }
        guard (0...3).contains(repairs) else { throw ValidationError("--repairs: 0 to 3") }
        guard states > 0 else { throw ValidationError("--states: at least 1") }
        let scenario = RegisterScenario(
            Array(repeating: .increment(), count: increments), hasStrictRead: read, change: change, loss: loss,
            victim: node, repairs: UInt8(repairs), without: Set(without))
        let result = RegisterExploration.run(scenario, stateLimit: states)
        if let counterexample = result.counterexample {
            print(counterexample)
            throw ExitCode.failure
        }
        print(
            "\(result.states) states, \(result.isTruncated ? "and there are more" : "all of them"); "
                + "\(result.transitions) steps; no flaw\(result.isTruncated ? " so far" : "")")
    }
}

extension RegisterScenario.Change: ExpressibleByArgument {}
extension RegisterScenario.Loss: ExpressibleByArgument {}
extension RegisterScenario.Rule: ExpressibleByArgument {}

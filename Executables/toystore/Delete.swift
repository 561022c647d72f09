import ArgumentParser
import CommandSupport

/// Deletes a key.
struct Delete: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Delete a key, or all keys with a prefix.",
        usage: "toystore delete [<options>] (<key> | --prefix <prefix> [--yes])",
        discussion: """
            Succeeds even if the key has no value. With the context of a read, deletes only what that read returned; newer \
            values are kept. With --prefix, it counts the keys and asks before it deletes them. If the prefix \
            has few keys, the members read no others.

            \(ConditionOptions.discussion)
            """)

    @Argument(help: "The key, 1 to 4096 bytes.") var key: String?
    @Option(help: "Delete all keys that begin with this.") var prefix: String?
    @Flag(help: "Do not ask before the keys with the prefix are deleted.") var yes = false
    @Option(help: "How the key or the prefix is written.") var keyEncoding = KeyEncoding.text

    @OptionGroup(title: "Conditions") var conditions: ConditionOptions
    @OptionGroup(title: "Write") var write: WriteOptions
    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func validate() throws {
        guard (key == nil) != (prefix == nil) else { throw ValidationError("Give either a key or --prefix.") }
        guard prefix == nil || write.context == nil && conditions.condition == nil && !conditions.atomic else {
            throw ValidationError("A context, a condition or --atomic needs a key, not --prefix.")
        }
    }

    func run(on console: Console) async throws(CommandFailure) {
        if let prefix {
            let deletion = PrefixDeletion(
                prefix: try keyEncoding.decode(prefix: prefix, on: console), isConfirmed: yes, options: write.options,
                cluster: cluster)
            return try await deletion.run(on: console)
        }
        let key = try keyEncoding.decode(key ?? "")
        let report = try await KeyWrite(of: key, conditions, write).perform(nil, in: cluster, on: console)
        if cluster.json { try console.write(report.json, effect: " The key is deleted.") }
    }
}

/// Finds the command that was meant by a word which is not one.
enum VerbSuggestion {
    /// What to type in place of the commands of Redis, etcdctl, nodetool, riak-admin and the shell.
    private static let equivalents: [(words: [String], call: String)] = [
        (["set", "mset", "write", "store", "add", "insert", "create", "update"], "put KEY VALUE"),
        (["setex", "psetex", "expire", "lease"], "put KEY VALUE --ttl DURATION"),
        (["setnx"], "put KEY VALUE --if-absent"),
        (["incr", "incrby", "decr", "decrby", "decrement"], "increment KEY AMOUNT"),
        (["mget", "read", "cat", "show", "fetch", "exists"], "get KEY"),
        (["ttl", "pttl"], "get KEY --json"),
        (["del", "rm", "unlink", "erase"], "delete KEY"),
        (["flushdb", "flushall", "clear", "truncate", "rmdir"], "delete --prefix PREFIX"),
        (["ls", "list", "scan", "dir", "find", "range"], "keys"),
        (["info", "stats", "stat", "dbsize", "member", "members", "nodes", "cluster", "endpoint"], "status"),
        (["ping", "health", "check", "alarm"], "status --check"),
        (["subscribe", "psubscribe", "tail", "follow", "changes"], "watch --prefix PREFIX"),
        (["monitor"], "top"),
        (["dump"], "export FILE"),
        (["load"], "import FILE"),
        (["save", "bgsave", "snapshot"], "backup DIRECTORY"),
        (["getendpoints", "where"], "locate KEY"),
        (["decommission"], "leave MEMBER"),
        (["removenode", "force-remove"], "remove MEMBER"),
        (["user", "users", "role", "acl", "auth", "login", "passwd"], "token"),
        (["version"], "--version"),
    ]
    /// The words for what `toystore-node` does.
    private static let nodeWords = ["start", "serve", "server", "run", "node", "join"]

    /// Returns a sentence that says what to type in place of `word`. It lists all `verbs` if none is near.
    static func sentence(for word: String, among verbs: [String]) -> String {
        let word = word.lowercased()
        if let call = equivalents.first(where: { $0.words.contains(word) })?.call { return "Use toystore \(call)." }
        if nodeWords.contains(word) { return "The program toystore-node runs a node." }
        var near = verbs.filter { $0 == word }
        if near.isEmpty { near = verbs.filter { isMistyped(word, for: $0) || word.count > 2 && $0.hasPrefix(word) } }
        guard !near.isEmpty else { return "There are \(verbs.joined(separator: ", ")); see toystore help." }
        return "Did you mean \(near.joined(separator: " or "))?"
    }

    /// Returns whether one letter is missing, added or wrong, or two neighbors are swapped.
    private static func isMistyped(_ word: String, for verb: String) -> Bool {
        var (typed, meant) = (Array(word)[...], Array(verb)[...])
        while let letter = typed.first, letter == meant.first {
            (typed, meant) = (typed.dropFirst(), meant.dropFirst())
        }
        while let letter = typed.last, letter == meant.last { (typed, meant) = (typed.dropLast(), meant.dropLast()) }
        return typed.count <= 1 && meant.count <= 1 || typed.count == 2 && typed.elementsEqual(meant.reversed())
    }
}

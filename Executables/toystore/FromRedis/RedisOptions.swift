import ArgumentParser

/// The options of an import from Redis or Valkey.
struct RedisOptions: ParsableArguments {
    @Flag(help: "Fill the databases of the atomic Redis port, not those of the shared one.")
    var atomicPort: Bool = false
    @Flag(help: "Go on applying the server's changes, until a signal.")
    var follow: Bool = false
    @Option(
        help: ArgumentHelp("Read the server's password from this file. (default: REDISCLI_AUTH)", valueName: "file"))
    var redisPasswordFile: String?
    @Option(help: ArgumentHelp("The CA of the server's certificate. (default: the system's)", valueName: "file"))
    var redisCa: String?
    @Option(help: ArgumentHelp("A client certificate for the server.", valueName: "file"))
    var redisCert: String?
    @Option(help: ArgumentHelp("Its private key, unless it is in the same file.", valueName: "file"))
    var redisKey: String?

    var needsTLS: Bool { redisCa != nil || redisCert != nil || redisKey != nil }
    var needsServer: Bool { follow || redisPasswordFile != nil || needsTLS }
}

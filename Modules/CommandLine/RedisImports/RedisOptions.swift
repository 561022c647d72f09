import ArgumentParser

/// The options of an import from Redis or Valkey.
package struct RedisOptions: ParsableArguments {
    enum Verification: String, CaseIterable, ExpressibleByArgument {
        case full, ca, none
    }

    @Flag(help: "Fill the databases of the atomic Redis port, not those of the shared one.")
    package var atomicPort: Bool = false
    @Flag(help: "Go on applying the server's changes, until a signal.")
    var follow: Bool = false
    @Option(help: ArgumentHelp("Import only this database of the source.", valueName: "number"))
    package var redisDb: UInt16?
    @Option(
        help: ArgumentHelp("Read the server's password from this file. (default: REDISCLI_AUTH)", valueName: "file"))
    var redisPasswordFile: String?
    @Option(help: ArgumentHelp("The CA of the server's certificate. (default: the system's)", valueName: "file"))
    var redisCa: String?
    @Option(help: ArgumentHelp("Check that certificate's CA and host, only its CA, or nothing.", valueName: "mode"))
    var redisVerify: Verification = .full
    @Option(help: ArgumentHelp("A client certificate for the server.", valueName: "file"))
    var redisCert: String?
    @Option(help: ArgumentHelp("Its private key, unless it is in the same file.", valueName: "file"))
    var redisKey: String?

    package init() {}

    var database: Int? { redisDb.map { Int($0) } }
    var needsTLS: Bool { redisCa != nil || redisVerify != .full || redisCert != nil || redisKey != nil }
    package var needsServer: Bool { follow || redisPasswordFile != nil || needsTLS }
}

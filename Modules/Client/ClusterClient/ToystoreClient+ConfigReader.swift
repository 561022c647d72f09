#if ConfigReader
import Configuration
import Logging
import NIOCore
import NIOPosix
import StateMachines

extension ToystoreClient {
    /// Creates a client from settings of swift-configuration. It needs the package's trait `ConfigReader`.
    ///
    /// The key `nodes` has the addresses, by default that of a node on this host. The other keys are those of
    /// ``ClientConfiguration/init(configReader:)``. Throws `invalid` if a value is not valid.
    public convenience init(
        configReader: ConfigReader, group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton,
        logger: Logger = Logger(label: "toystore.client", factory: { _ in SwiftLogNoOpLogHandler() })
    ) throws(ClientFailure) {
        try self.init(
            addresses: configReader.stringArray(forKey: "nodes", default: [Endpoint.standardHost]),
            configuration: ClientConfiguration(configReader: configReader), group: group, logger: logger)
    }
}

extension ClientConfiguration {
    /// Reads the settings that swift-configuration has, and takes the defaults for the others. It needs the
    /// package's trait `ConfigReader`.
    ///
    /// The keys are `clusterName`, `zone`, `credential`, `tlsCAFile`, `requestLimit`, `waitingLimit`, `routesToOwners`,
    /// `hedgesReads`, `writeRetries`, `readsBeforePlainWrites`, `timeoutMilliseconds`, `refreshIntervalMilliseconds`
    /// and `silenceLimitMilliseconds`. Throws `invalid` if `writeRetries` is not the name of a ``WriteRetries``, or if
    /// the file cannot be used (``ClientTLS/trusting(file:)``).
    public init(configReader reader: ConfigReader) throws(ClientFailure) {
        func duration(_ key: ConfigKey) -> Duration? { reader.int(forKey: key).map { .milliseconds($0) } }
        self.init()
        clusterName = reader.string(forKey: "clusterName", default: clusterName)
        zone = reader.string(forKey: "zone")
        credential = ByteBuffer(string: reader.string(forKey: "credential", isSecret: true, default: ""))
        tls = try reader.string(forKey: "tlsCAFile").map(ClientTLS.trusting(file:))
        requestLimit = reader.int(forKey: "requestLimit", default: requestLimit)
        waitingLimit = reader.int(forKey: "waitingLimit", default: waitingLimit)
        routesToOwners = reader.bool(forKey: "routesToOwners", default: routesToOwners)
        hedgesReads = reader.bool(forKey: "hedgesReads", default: hedgesReads)
        readsBeforePlainWrites = reader.bool(forKey: "readsBeforePlainWrites", default: readsBeforePlainWrites)
        timeout = duration("timeoutMilliseconds") ?? timeout
        refreshInterval = duration("refreshIntervalMilliseconds") ?? refreshInterval
        silenceLimit = duration("silenceLimitMilliseconds") ?? silenceLimit
        let name = reader.string(forKey: "writeRetries", default: writeRetries.rawValue)
        guard let retries = WriteRetries(rawValue: name) else {
            let names = WriteRetries.allCases.map(\.rawValue).joined(separator: ", ")
            throw .invalid("the setting writeRetries must be one of \(names), not \"\(name)\"")
        }
        writeRetries = retries
    }
}
#endif

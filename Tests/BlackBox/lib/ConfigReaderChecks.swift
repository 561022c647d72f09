import Configuration
import Toystore

/// The checks of the trait `ConfigReader`. packages.sh compiles them into a package that enables it.
enum ConfigReaderChecks {
    private struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    /// Throws if a client does not take its settings from a reader. `node` has the value "milk" for the key "cart".
    static func run(with node: ToystoreNode) async throws {
        try checkEveryKey()
        try checkDefaults()
        try checkRejection(of: ["WRITE_RETRIES": "always"], naming: "if-not-applied, after-failure, after-silence")
        try checkRejection(of: ["NODES": "host:port"], naming: "host:port\" is not the address")
        try checkRejection(of: ["REQUEST_LIMIT": "0"], naming: "request limit")

        let client = try ToystoreClient(configReader: reader(["NODES": node.address, "TIMEOUT_MILLISECONDS": "60000"]))
        let value = try await client.get("cart").latest?.text
        await client.close()
        try expect(value == "milk", "the client reads from the node in its settings")
    }

    private static func checkEveryKey() throws {
        let read = try ClientConfiguration(
            configReader: reader([
                "CLUSTER_NAME": "shop", "CREDENTIAL": "secret", "REQUEST_LIMIT": "1", "WAITING_LIMIT": "2",
                "ROUTES_TO_OWNERS": "false", "HEDGES_READS": "false", "WRITE_RETRIES": "after-failure",
                "READS_BEFORE_PLAIN_WRITES": "true", "TIMEOUT_MILLISECONDS": "3",
                "REFRESH_INTERVAL_MILLISECONDS": "4", "SILENCE_LIMIT_MILLISECONDS": "5", "ZONE": "east",
            ]))
        var expected = ClientConfiguration()
        (expected.clusterName, expected.credential) = ("shop", ByteBuffer(string: "secret"))
        (expected.requestLimit, expected.waitingLimit) = (1, 2)
        (expected.routesToOwners, expected.hedgesReads) = (false, false)
        (expected.writeRetries, expected.readsBeforePlainWrites) = (.afterFailure, true)
        (expected.timeout, expected.refreshInterval) = (.milliseconds(3), .milliseconds(4))
        (expected.silenceLimit, expected.zone) = (.milliseconds(5), "east")
        try expect("\(read)" == "\(expected)", "each key sets its property: \(read)")
    }

    private static func checkDefaults() throws {
        let read = try ClientConfiguration(configReader: reader([:]))
        try expect("\(read)" == "\(ClientConfiguration())", "missing keys have their defaults: \(read)")
    }

    private static func checkRejection(of settings: [String: String], naming reason: String) throws {
        var failure = "none"
        do { _ = try ToystoreClient(configReader: reader(settings)) } catch { failure = "\(error)" }
        try expect(failure.contains(reason), "\(settings) is rejected with its reason; the failure is: \(failure)")
    }

    private static func reader(_ environment: [String: String]) -> ConfigReader {
        ConfigReader(provider: EnvironmentVariablesProvider(environmentVariables: environment))
    }

    private static func expect(_ holds: Bool, _ statement: String) throws {
        guard holds else { throw Failure(description: "it is not true that \(statement)") }
    }
}

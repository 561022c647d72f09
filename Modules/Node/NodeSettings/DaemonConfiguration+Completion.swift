import ClusterSecrets
import Coordinator
import NodeRuntime
import Ring
import StateMachines

extension DaemonConfiguration {
    /// Sets the addresses, the name and the data directory that were not given, which depend on the host and the port.
    /// Checks the settings against each other.
    package mutating func complete(_ given: GivenSettings) throws(ConfigurationFailure) {
        if server.httpPort == nil {
            server.httpPort = try checked(default: server.httpPort(withPort: server.port), of: "http-port", given)
        }
        if server.respPort == nil { server.respPort = try checked(default: server.port + 2, of: "redis-port", given) }
        server.advertisedHost = server.reachableHost
        server.name = server.nodeName(atPort: server.port)
        server.dataDirectory = server.directory
        server.certificateNames = allowedHosts + [advertisedRedisEndpoint?.host].compactMap(\.self)
        try completeSecret(given)
        if let origin = given.all("secret-file").first?.origin { secretFileOrigin = origin }
        if let origin = given.all("tls-cert").first?.origin { certificateOrigin = origin }
        // The command line reads this variable too, so it may be set in the shell that starts a node.
        if server.certificateFile == nil, given.all("tls-ca").allSatisfy(\.origin.isVariable) {
            server.certificateAuthorityFile = nil
        }

        try checkSecurity(given)
        try checkAddress(given)
        try checkPorts(given)
        do { _ = try server.archive.parsedPlace() } catch { throw given.conflict(error.reason, at: error.key) }
        try check(server.read, of: "read", given)
        try check(server.write, of: "write", given)
    }

    /// Returns the default of a setting that is derived from the base port, unless it exceeds the highest port.
    private func checked(default port: Int, of key: String, _ given: GivenSettings) throws(ConfigurationFailure) -> Int
    {
        guard port <= Endpoint.portLimit else {
            let distance = port - server.port
            throw given.conflict(
                "\(server.port) is too high for the default of \(key), which is port + \(distance): "
                    + "use at most \(Endpoint.portLimit - distance), or set \(key)", at: "port")
        }
        return port
    }

    /// An empty variable is most often a mistake of a script, so only the word `none` overrides a service's secret.
    private mutating func completeSecret(_ given: GivenSettings) throws(ConfigurationFailure) {
        let variable: String = SettingVariable.variable(of: "secret-file")
        guard server.secretFile != nil || !given.emptyVariables.contains(variable) else {
            throw ConfigurationFailure(
                origin: .variable(variable),
                problem: .conflict("is empty: set it to the file of the secret, or to none for a node without one"))
        }
        if server.secretFile == "none" { server.secretFile = nil }
    }

    private func checkSecurity(_ given: GivenSettings) throws(ConfigurationFailure) {
        do {
            _ = try BuiltInCryptography.get()
        } catch {
            let files = [
                "secret-file": server.secretFile, "tls-cert": server.certificateFile,
                "tls-key": server.certificateKeyFile, "tls-ca": server.certificateAuthorityFile,
            ]
            if let key = files.filter({ $0.value != nil }).keys.min(), let origin = given.all(key).first?.origin {
                throw ConfigurationFailure(origin: origin, problem: .unavailable("\(error)"))
            }
        }
        if let flaw = server.flawOfCertificateFiles { throw given.conflict(flaw, at: "tls-cert", "tls-key", "tls-ca") }
        guard server.secretFile != nil || !server.keepsPlaintext else {
            throw given.conflict("it is for a node with --secret-file", at: "keep-plaintext")
        }
        guard server.secretFile != nil || server.oldestTLSVersion == .tls13 else {
            throw given.conflict("a node without --secret-file does not use TLS", at: "tls-min-version")
        }
    }

    /// Loads the configuration of a node. Without a host, it gets the address by which it reaches its seeds.
    package static func loadFollowingSeeds(
        arguments: [String: [String]], environment: [String: String], readFile: (_ path: String) throws -> String
    ) async throws(ConfigurationFailure) -> DaemonConfiguration {
        var given: GivenSettings = try Self.given(arguments: arguments, environment: environment, readFile: readFile)
        var configuration: DaemonConfiguration = try load(given)
        guard given.all("host").isEmpty, !configuration.server.seeds.isEmpty else { return configuration }
        if let host = await SeedRoute.ownAddress(towards: configuration.server.seeds) {
            // The defaults of other settings depend on the host.
            given.layers.append(["host": [GivenValue(text: host, origin: .flag("seed"))]])
            configuration = try load(given)
        }
        configuration.server.hostFollowsSeeds = true
        return configuration
    }

    /// Throws if the node would serve other machines without a secret, and nobody has asked for that. A supervisor
    /// should not restart it. Such settings can still be printed.
    package func checkExposure() throws(ConfigurationFailure) {
        guard let flaw = server.flawOfExposure else { return }
        throw ConfigurationFailure(origin: .flag(server.isInsecure ? "insecure" : "host"), problem: .conflict(flaw))
    }

    /// Throws if the files of the secret or of the certificate cannot be used. A supervisor should not restart the node
    /// for that.
    package func checkSecurityFiles() throws(ConfigurationFailure) {
        guard let path = server.secretFile else { return }
        var origin: SettingOrigin = secretFileOrigin
        do throws(SecretFailure) {
            let secrets: [ClusterSecret] = try ClusterSecret.all(in: SmallFile(reading: path))
            guard let chain = server.certificateFile, let key = server.certificateKeyFile else { return }
            origin = certificateOrigin
            let own = try OwnCertificate(readingChain: chain, key: key, authorities: server.certificateAuthorityFile)
            _ = try BuiltInCryptography.get().credentials(
                from: secrets, seed: ClusterSecret(), names: [], own: own, oldest: server.oldestTLSVersion)
        } catch {
            throw ConfigurationFailure(origin: origin, problem: .malformed("\(error)"))
        }
    }

    /// Reads the keys of the archive before the start, so that a mistake counts as one of the configuration.
    package mutating func openArchive() async throws(ConfigurationFailure) {
        let directory = server.directory
        do {
            try await server.archive.open(beside: directory)
        } catch {
            throw ConfigurationFailure(origin: .flag(error.key), problem: .malformed(error.reason))
        }
    }

    /// Throws if the Sentinel port lacks the atomic one. Such settings can still be printed, because the launcher of
    /// the packages reads them before it adds that port.
    package func checkSentinel() throws(ConfigurationFailure) {
        guard (server.sentinelPort ?? 0) != 0, (server.atomicRedisPort ?? 0) == 0 else { return }
        throw ConfigurationFailure(
            origin: .flag("redis-sentinel-port"),
            problem: .conflict("a Sentinel sends clients to the atomic Redis port: set redis-atomic-port too"))
    }

    private func checkAddress(_ given: GivenSettings) throws(ConfigurationFailure) {
        // An address of zeros stands for all interfaces, in any spelling. A node can only listen on it.
        guard !server.reachableHost.allSatisfy({ "0.:".contains($0) }) else {
            throw given.conflict(
                "other nodes cannot connect to \(server.reachableHost): set advertise to an address of this host",
                at: "advertise", "host")
        }
        guard !server.advertisesOtherIPVersion else {
            throw given.conflict(
                "the node cannot be reached at \(server.reachableHost), because host \(server.host) has the other IP "
                    + "version: set host to :: to listen on both, or advertise another address", at: "advertise")
        }
        // A name that was given is within the limit, so this one is derived from the host.
        guard server.nodeName(atPort: server.port).utf8.count <= Member.nameByteLimit else {
            throw given.conflict(
                "too long for the default name (at most \(Member.nameByteLimit) bytes with the port): set name",
                at: "advertise", "host")
        }
    }

    private func checkPorts(_ given: GivenSettings) throws(ConfigurationFailure) {
        let ports = [
            ("port", server.port), ("http-port", server.httpPort ?? 0), ("redis-port", server.respPort ?? 0),
            ("redis-atomic-port", server.atomicRedisPort ?? 0), ("redis-sentinel-port", server.sentinelPort ?? 0),
        ]
        for (index, (key, port)) in ports.enumerated() where port != 0 {
            if let (other, _) = ports[..<index].first(where: { $0.1 == port }) {
                throw given.conflict("\(other) and \(key) are both \(port): choose different ports", at: key, other)
            }
        }
    }

    /// Throws if a quorum is larger than the number of replicas that was given with it. If the cluster determines the
    /// number of replicas, the node warns at its start (`NodeLaunch`).
    private func check(_ size: QuorumSize, of key: String, _ given: GivenSettings) throws(ConfigurationFailure) {
        guard case .count(let count) = size, let replicas = server.replicas, Int(count) > replicas else { return }
        throw given.conflict("\(count) is more than the number of replicas, \(replicas)", at: key)
    }
}

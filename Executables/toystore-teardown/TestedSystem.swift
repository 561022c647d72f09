import ArgumentParser
import Glibc
import Teardown

/// The systems that this program can run. The raw values are their names in records and commands.
enum TestedSystem: String, CaseIterable, ExpressibleByArgument {
    case toystore
    case redis
    /// Redis, with strict reads from its replicas.
    case redisReplicas = "redis-replicas"

    /// Returns the system. `node` is the path of Toystore's program; `nil` for the one in the folder of this program.
    func system(node: String?, for options: RunOptions) -> any SystemUnderTest {
        switch self {
        case .toystore:
            ToystoreSystem(
                program: node, trustsDisks: options.trustsDisks, hasAtomicPort: !options.redisWorkloads.isEmpty,
                sites: options.sites)
        case .redis: RedisSystem()
        case .redisReplicas: RedisSystem(trustsReplicas: true)
        }
    }

    /// Returns why its nodes cannot be started, or `nil`.
    func obstacle(node: String?) -> String? {
        guard self != .toystore else { return ToystoreSystem(program: node).obstacle }
        guard access(RedisSystem().program, X_OK) != 0 else { return nil }
        return "\(RedisSystem().program) is missing: install it with «sudo apt-get install redis-server»"
    }
}

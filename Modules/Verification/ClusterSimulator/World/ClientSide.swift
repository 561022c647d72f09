import Coordinator
import Histories

/// The simulated cluster as the clients of a ``Workload`` see it. With local quorums, that is their own site.
final class ClientSide: ClusterUnderTest {
    private let world: World

    init(of world: World) {
        self.world = world
    }

    var now: Int64 { world.now }
    var running: [Int] { world.running.filter { world.isHome(world.hosts[$0]) } }
    var loadFactor: Int64 { now < world.overloadedUntil ? 10 : 1 }

    func life(of node: Int) -> UInt32 { world.life(of: node) }

    func submit(_ request: KeyRequest, operation: Int, to node: Int) {
        var request: KeyRequest = request
        switch request {
        case .get(var get):
            get.options = options(for: get.options)
            request = .get(get)
        case .put(var put):
            put.options = options(for: put.options)
            request = .put(put)
        case .atomic:
            break
        }
        world.submit(request, operation: operation, to: node)
    }

    /// Returns options in which the local quorum, as the default of the nodes, takes the place of the majority.
    func options(for usual: RequestOptions) -> RequestOptions {
        guard world.options.sites?.home != nil else { return usual }
        var options: RequestOptions = usual
        if usual.read == .quorum { options.read = usual.primaryRead == nil ? nil : .local }
        if usual.write == .quorum {
            options.write = usual.primaryWrite == nil && usual.durableWrite == nil ? nil : .local
        }
        return options
    }

    func setTimer(_ timer: WorkloadTimer, after nanoseconds: Int64) {
        switch timer {
        case .turn(let client): world.after(nanoseconds, .turn(client: client))
        case .giveUp(let operation): world.after(nanoseconds, .giveUp(operation: operation))
        }
    }
}

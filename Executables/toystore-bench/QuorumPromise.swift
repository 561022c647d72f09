import Coordinator

/// Decides whether the reads of a run had to see every write that was acknowledged before them.
struct QuorumPromise {
    let options: RequestOptions
    let members: Int
    let replicas: Int
    /// Whether any node has `--read local` or `--write local`. Other defaults are taken for majorities.
    let hasLocalDefaults: Bool

    var holds: Bool {
        let levels: [QuorumSize] = [options.read, options.write].map {
            $0 ?? (hasLocalDefaults ? .local : .quorum)
        }
        guard !levels.contains(.local), levels.reduce(0, { $0 + $1.resolved(owners: replicas) }) > replicas
        else { return false }
        // A client cannot tell whether fallback nodes have counted for its request.
        return !options.sloppy || members <= replicas
    }
}

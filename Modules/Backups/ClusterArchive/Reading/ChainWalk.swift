import DequeModule
import GroupSnapshots
import StateMachines

/// One pass over some points and their blocks, from the oldest on. It reads ahead across points.
final class ChainWalk {
    enum Step {
        case block(BlockEntry, of: PointManifest, Result<RowBlock, ArchiveFailure>)
        /// A point, after its blocks.
        case point(PointName, ManifestResult)
        case end
    }

    private let source: FileSource
    private let isWanted: (BlockEntry, _ point: Int) -> Bool
    private let manifests: FetchQueue
    private let blocks: BlockQueue
    private var unrequested: ArraySlice<PointName>
    private var requested: Deque<PointName> = []
    private var opened: Deque<(point: PointName, manifest: ManifestResult, blocksLeft: Int)> = []

    init(_ points: ArraySlice<PointName>, from source: FileSource, isWanted: @escaping (BlockEntry, Int) -> Bool) {
        self.source = source
        self.isWanted = isWanted
        manifests = FetchQueue(source)
        blocks = BlockQueue(source)
        unrequested = points
    }

    func step(then next: @escaping (Step) -> Void) {
        while requested.count <= source.limits.prefetches, let point = unrequested.popFirst() {
            requested.append(point)
            manifests.add(point.fileName)
        }
        if opened.count <= source.limits.prefetches, let point = requested.popFirst() {
            return manifests.take { [self] read in
                open(point, source.manifest(of: point, in: read))
                step(then: next)
            }
        }
        if let first = opened.first, first.blocksLeft > 0, case .success(let manifest) = first.manifest {
            opened[0].blocksLeft -= 1
            return blocks.take { next(.block($0, of: manifest, $1)) }
        }
        let last: Step = opened.popFirst().map { .point($0.point, $0.manifest) } ?? .end
        source.scheduler.after(.zero) { next(last) }
    }

    private func open(_ point: PointName, _ manifest: ManifestResult) {
        let files = (try? manifest.get())?.contents.files ?? []
        let wanted = files.compactMap { $0.keeping { isWanted($0, point.number) } }
        wanted.forEach(blocks.add)
        opened.append((point, manifest, wanted.reduce(0) { $0 + $1.blocks.count }))
    }
}

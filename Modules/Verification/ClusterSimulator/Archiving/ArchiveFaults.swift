import ClusterArchive
import IdealComponents
import StateMachines

/// The random faults of an archive: a second active archiver, and a bucket that fails, stalls, loses replies, and
/// applies a call long after it has failed.
final class ArchiveFaults {
    private let nodes: ArchiverNodes
    private var generator: SeededGenerator
    /// One call in this many has a fault; none if it is 0.
    private var rarity: UInt64 = 0
    /// The only node whose calls have faults, if there is one.
    private var victim: Int?
    private var isOver: Bool = false

    init(of nodes: ArchiverNodes, seed: UInt64) {
        self.nodes = nodes
        generator = SeededGenerator(seed: seed)
    }

    func begin() {
        nodes.fate = { [unowned self] _, node in node == victim ?? node ? drawFate() : nil }
        change()
    }

    func end() {
        isOver = true
        rarity = 0
        nodes.rival = nil
    }

    private func change() {
        guard !isOver else { return }
        rarity = [0, 0, 0, 64, 16, 16, 4, 1][Int(generator.below(8))]
        victim = drawNode()
        nodes.rival = drawNode()
        let callers = victim.map { "node \($0)" } ?? "all nodes"
        let bucket = rarity == 0 ? "the bucket works" : "the bucket disturbs 1 in \(rarity) calls of \(callers)"
        nodes.site.report(bucket + (nodes.rival.map { ", and archiver \($0) is active in any case" } ?? ""))
        nodes.cluster.after(generator.logUniform(1_000_000_000...30_000_000_000)) { [unowned self] in change() }
    }

    private func drawNode() -> Int? {
        generator.chance(1, in: 3) ? nodes.cluster.tableNodes.randomElement(using: &generator) : nil
    }

    private func drawFate() -> MemoryBucket.Fate? {
        guard rarity > 0, generator.chance(1, in: rarity) else { return nil }
        let delay = Duration.nanoseconds(generator.logUniform(5_000_000...10_000_000_000))
        return switch generator.below(4) {
        case 0: .succeeds(after: delay)
        case 1: .fails(after: delay / 8, effectAfter: nil)
        case 2: .fails(after: delay / 8, effectAfter: .zero)
        default: .fails(after: delay / 8, effectAfter: delay)
        }
    }
}

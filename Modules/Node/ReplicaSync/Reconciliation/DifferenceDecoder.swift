/// Finds the items that only one of two sets has, from the first cells of both.
///
/// Common items cancel when the cells are subtracted. A cell with a single item left reveals it, and removing that item
/// from its other cells reveals more. Whatever the cells contain, the decoder finds at most one item for each of them,
/// and takes expected time O(m log m) for m cells in growing batches.
package struct DifferenceDecoder<Item: ReconcilableItem>: Sendable {
    /// The state of a decoder after a batch of cells.
    package enum Outcome: Sendable {
        /// The whole difference was found.
        case complete
        /// More cells are needed.
        case incomplete
        /// The cells are not those of two sets, so further ones do not help. Do not use what was found.
        case inconsistent
    }

    private let seed: UInt64
    /// The local cells minus the remote ones, without the items that were found.
    private var cells: [Cell<Item>] = []
    /// The items that were found, each with the first of its cells that has not arrived.
    private var found: [(cell: Cell<Item>, indices: CellIndices)] = []

    /// Creates a decoder for cells that were encoded with this seed.
    package init(seed: UInt64) {
        self.seed = seed
    }

    /// The number of cells so far, which is the index of the next one.
    package var cellCount: Int { cells.count }

    /// The items found so far that only the local set has. O(items found).
    package var onlyLocal: [Item] { found.filter { $0.cell.count == 1 }.map(\.cell.sum) }

    /// The items found so far that only the remote set has. O(items found).
    package var onlyRemote: [Item] { found.filter { $0.cell.count == -1 }.map(\.cell.sum) }

    /// The cells to request next. Hardly any item is found with less than half of the cells that are needed, so the
    /// batches double at first, and shrink when the end is near.
    package var nextBatch: Range<Int> {
        let divisor = found.count * 32 < cells.count ? 1 : found.count * 6 < cells.count ? 3 : 8
        return cells.count..<(cells.count + max(cells.count / divisor, 4))
    }

    /// Adds the next cells of both sets. Neither set may have changed since the first batch.
    package mutating func append(local: [Cell<Item>], remote: [Cell<Item>]) -> Outcome {
        guard local.count == remote.count else { return .inconsistent }
        var candidates = Array(cells.count..<(cells.count + local.count))
        cells += local
        for (index, cell) in zip(candidates, remote) {
            cells[index].subtract(cell)
        }
        for item in found.indices {
            remove(item, candidates: &candidates)
        }
        while let index = candidates.popLast() {
            let cell = cells[index]
            let fingerprint = cell.sum.fingerprint(seed: seed)
            guard cell.count.magnitude == 1, cell.checksum == Cell(cell.sum, fingerprint: fingerprint).checksum else {
                continue
            }
            // Each item empties a cell for good. With forged cells, one item could be found again and again.
            guard found.count < cells.count else { return .inconsistent }
            found.append((cell, CellIndices(fingerprint: fingerprint)))
            remove(found.count - 1, candidates: &candidates)
        }
        guard cells.first == Cell() else { return .incomplete }
        return cells.allSatisfy { $0 == Cell() } ? .complete : .inconsistent
    }

    /// Removes a found item from the cells that still include it, and notes those that may have a single item now.
    private mutating func remove(_ item: Int, candidates: inout [Int]) {
        while case let index = found[item].indices.current, index < cells.count {
            cells[index].subtract(found[item].cell)
            if cells[index].count.magnitude == 1 { candidates.append(index) }
            found[item].indices.advance()
        }
    }
}

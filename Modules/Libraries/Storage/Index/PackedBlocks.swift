import CSystemMemory

/// The place of a block in ``PackedBlocks``.
struct PackedBlock: Equatable {
    fileprivate var number: UInt32
    fileprivate var region: UInt8
    fileprivate var step: UInt8

    /// The number of elements that fit.
    var capacity: Int { (Int(region) &+ 1) &* Int(step) }
}

/// Memory for many small arrays, in blocks of a few sizes.
///
/// The system's allocator would leave holes: the arrays grow and shrink all the time, and it keeps what one thread has
/// freed from the others. Here the blocks of each size lie side by side in one region, the last one fills the place of
/// one that is freed, and the end of the region goes back to the system.
// Unchecked, because it is the only owner of its regions, and cannot be copied.
struct PackedBlocks<Element: BitwiseCopyable & Sendable>: ~Copyable, @unchecked Sendable {
    private struct Region {
        var start: UnsafeMutablePointer<Element>?
        var byteCount = 0
        var blockCount: UInt32 = 0

        /// Changes the size to a little more than `used` bytes.
        mutating func resize(for used: Int) {
            let newByteCount = used + used / 64 + min(used, 16 << 10)
            guard let moved = toystore_resize_region(start, byteCount, newByteCount) else {
                precondition(newByteCount < byteCount, "there is no memory for \(newByteCount) bytes of the index")
                return
            }
            start = moved.bindMemory(to: Element.self, capacity: newByteCount / MemoryLayout<Element>.stride)
            byteCount = newByteCount
        }
    }

    private var regions: [Region]
    /// The difference between two capacities.
    private let step: Int

    /// Creates memory whose largest blocks have this capacity, a multiple of the step.
    init(capacityLimit: Int, step: Int) {
        self.step = step
        regions = [Region](repeating: Region(), count: capacityLimit / step)
    }

    deinit {
        for region in regions { toystore_free_region(region.start, region.byteCount) }
    }

    /// The number of bytes that are allocated.
    var byteCount: Int { regions.reduce(0) { $0 + $1.byteCount } }

    /// The first element of a block. The address is valid until a block is allocated or freed.
    subscript(block: PackedBlock) -> UnsafeMutablePointer<Element> {
        let region = regions[Int(block.region)]
        guard let start = region.start, block.number < region.blockCount else {
            preconditionFailure("the block is not allocated")
        }
        return start + Int(block.number) &* block.capacity
    }

    /// Returns whether a smaller block would do. Any further tolerance would keep all that a few deletes free.
    func isTooLarge(_ block: PackedBlock, for count: Int) -> Bool {
        count > 0 && block.capacity - count >= step
    }

    // MARK: - Elements

    /// Inserts an element into a block that has `count` of them, and room for another.
    mutating func insert(_ element: Element, at index: Int, among count: Int, in block: PackedBlock) {
        precondition(index >= 0 && index <= count && count < block.capacity, "there is no room in the block")
        let place = self[block] + index
        (place + 1).moveInitialize(from: place, count: count - index)
        place.initialize(to: element)
    }

    /// Removes an element from a block that has `count` of them.
    mutating func remove(at index: Int, among count: Int, in block: PackedBlock) -> Element {
        precondition(index >= 0 && index < count, "there is no such element")
        let place = self[block] + index
        let element = place.move()
        place.moveInitialize(from: place + 1, count: count - index - 1)
        return element
    }

    // MARK: - Blocks

    /// Returns the smallest block with at least this capacity, which must be positive.
    mutating func allocate(for capacity: Int) -> PackedBlock {
        let region = (capacity - 1) / step
        let block = PackedBlock(number: regions[region].blockCount, region: UInt8(region), step: UInt8(step))
        regions[region].blockCount += 1
        let used = usedByteCount(beside: block)
        if used > regions[region].byteCount { regions[region].resize(for: used) }
        return block
    }

    /// Returns a new block with at least this capacity, and a copy of some elements of another.
    mutating func copy(_ range: Range<Int>, of source: PackedBlock, capacity: Int) -> PackedBlock {
        precondition(range.count <= capacity && range.upperBound <= source.capacity, "the elements do not fit")
        let block = allocate(for: capacity)
        self[block].initialize(from: self[source] + range.lowerBound, count: range.count)
        return block
    }

    /// Frees a block. Returns the block whose elements have moved to its place, if any: its owner must be changed.
    mutating func free(_ block: PackedBlock) -> PackedBlock? {
        let region = Int(block.region)
        var last = block
        last.number = regions[region].blockCount - 1
        if last != block { self[block].update(from: self[last], count: block.capacity) }
        regions[region].blockCount -= 1
        let used = usedByteCount(beside: block)
        if regions[region].byteCount > used + used / 32 + (40 << 10) { regions[region].resize(for: max(used, 4 << 10)) }
        return last == block ? nil : last
    }

    private func usedByteCount(beside block: PackedBlock) -> Int {
        Int(regions[Int(block.region)].blockCount) * block.capacity * MemoryLayout<Element>.stride
    }
}

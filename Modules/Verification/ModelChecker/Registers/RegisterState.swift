import Coordinator

/// A state of a ``RegisterExploration``: 36 bytes without padding, mostly indices into tables.
struct RegisterState: Equatable {
    static let nodeCount = RegisterScenario.Node.allCases.count

    struct Node: Equatable {
        var view: ViewTable.Index = 0
        var copy: CopyTable.Index = 0
        private var bits: UInt8 = 0

        /// The holders whose copies it has merged: to claim the partition, or to catch up if it holds it.
        var sources: PositionSet {
            get { PositionSet(bits: UInt64(bits & 31)) }
            set { bits = bits & ~31 | UInt8(newValue.bits) }
        }

        /// Whether its copy does not count yet. Only a holder catches up.
        var isCatchingUp: Bool {
            get { bits & 32 != 0 }
            set { bits = newValue ? bits | 32 : bits & ~32 }
        }

        /// Whether every owner has confirmed its copy, so that it may stop holding the partition.
        var hasHandedOver: Bool {
            get { bits & 64 != 0 }
            set { bits = newValue ? bits | 64 : bits & ~64 }
        }
    }

    /// How far the restoration of the victim's disk has come.
    enum Disk: UInt8 {
        case intact, restored, rollbackFound
    }

    var published: ViewTable.Published
    private var (a, b, c, d, e) = (Node(), Node(), Node(), Node(), Node())
    private var (first, second, third) = (ProposerTable.waiting, ProposerTable.waiting, ProposerTable.waiting)
    var read: ReadTable.Index
    var returned = ReturnedValues()
    var disk = Disk.intact
    /// The copy in the victim's backup.
    var backup: CopyTable.Index = 0
    var repairsLeft: UInt8

    init(published: ViewTable.Published, read: ReadTable.Index, repairsLeft: UInt8) {
        self.published = published
        self.read = read
        self.repairsLeft = repairsLeft
    }

    subscript(node: Int) -> Node {
        get { node == 0 ? a : node == 1 ? b : node == 2 ? c : node == 3 ? d : e }
        set {
            switch node {
            case 0: a = newValue
            case 1: b = newValue
            case 2: c = newValue
            case 3: d = newValue
            default: e = newValue
            }
        }
    }

    subscript(operation index: Int) -> ProposerTable.Index {
        get { index == 0 ? first : index == 1 ? second : third }
        set {
            switch index {
            case 0: first = newValue
            case 1: second = newValue
            default: third = newValue
            }
        }
    }

    /// A hash that is several times as fast as that of `Hashable`.
    var hash: UInt64 {
        func mix(_ left: UInt64, _ right: UInt64) -> UInt64 {
            let product = (left ^ 0x9e37_79b9_7f4a_7c15).multipliedFullWidth(by: right ^ 0xa076_1d64_78bd_642f)
            return product.high ^ product.low
        }
        return withUnsafeBytes(of: self) { bytes in
            let words = bytes.loadUnaligned(as: (UInt64, UInt64, UInt64, UInt64, UInt32).self)
            return mix(mix(mix(words.0, words.1), words.2), mix(words.3, UInt64(words.4)))
        }
    }
}

/// The values that clients have got, each as the set of the increments that it includes.
///
/// The history is linearizable if of any two values one includes the other, and each includes those that were returned
/// before its request began.
struct ReturnedValues: Hashable {
    /// Bit `v` stands for the value `v`. The counter was 0 at first, so that bit marks a stale value instead.
    private var bits: UInt8 = 0

    private var values: PositionSet { PositionSet(bits: UInt64(bits & ~1)) }

    /// The increments that a request must see if it begins now.
    var floor: UInt8 { values.reduce(0) { $0 | UInt8($1) } }

    /// What is wrong, if anything.
    var violation: String? {
        guard bits & 1 == 0 else { return "a read misses an increment that was returned before it began" }
        guard bits.nonzeroBitCount > 1 else { return nil }
        var last = 0
        for value in values {
            guard value & last == last else { return "clients have seen \(last) and \(value), so an increment is lost" }
            last = value
        }
        return nil
    }

    mutating func insert(_ value: UInt8, floor: UInt8 = 0) {
        bits |= (1 << value) & ~1 | (value & floor == floor ? 0 : 1)
    }

    mutating func formUnion(_ other: ReturnedValues) {
        bits |= other.bits
    }
}

import Causality
import StateMachines

/// The distinct copies of the key. Production merges each pair once; after that the result is looked up.
final class CopyTable {
    /// 0 is the empty copy.
    typealias Index = UInt8

    private var copies = [Object()]
    private var merges = [Index?](repeating: nil, count: 1 << 16)

    subscript(index: Index) -> Object { copies[Int(index)] }

    func index(of copy: Object) -> Index {
        if let index = copies.firstIndex(of: copy) { return Index(index) }
        copies.append(copy)
        return Index(copies.count - 1)
    }

    func merge(_ left: Index, _ right: Index) -> Index {
        let pair = Int(left) << 8 | Int(right)
        if let merged = merges[pair] { return merged }
        var copy = self[left]
        copy.merge(self[right])
        let merged = index(of: copy)
        merges[pair] = merged
        return merged
    }

    /// Returns a copy with the same vote, which has promised nothing beyond it.
    func withoutPromise(_ index: Index) -> Index {
        let vote = self[index].vote
        guard vote.position.ballot != .zero else { return 0 }
        var copy = Object(promising: vote.position.ballot)
        copy.cast(vote)
        return self.index(of: copy)
    }
}

extension Object {
    /// The value of a counter. Each increment adds another bit, so this is the set of those that it includes.
    var increments: UInt8 {
        guard case .value(let bytes, _) = siblings.last?.content else { return 0 }
        guard let number = UInt8(String(buffer: bytes)) else { preconditionFailure("a counter \(self)") }
        return number
    }
}

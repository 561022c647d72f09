import StateMachines

/// The condition of a write, or the filter of a read.
package struct Condition: Equatable, Sendable {
    enum Step: Equatable, Sendable {
        case test(Comparison)
        case not, and, or
    }

    /// In postfix order, so that nothing recurses, however deeply the condition is nested.
    let steps: [Step]

    /// The attributes that it reads.
    package var attributes: [ByteBuffer] { paths.map(\.attribute) }

    package var paths: [Path] {
        steps.flatMap { step -> [Path] in
            if case .test(let comparison) = step { comparison.operands.flatMap(\.paths) } else { [] }
        }
    }

    package func holds(for item: Item) -> Bool {
        var results: [Bool] = []
        for step in steps {
            switch step {
            case .test(let comparison): results.append(comparison.holds(for: item))
            case .not: results[results.count - 1].toggle()
            case .and: if !results.removeLast() { results[results.count - 1] = false }
            case .or: if results.removeLast() { results[results.count - 1] = true }
            }
        }
        return results[0]
    }
}

extension Condition: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        var (decoded, height): ([Step], Int) = ([], 0)
        for _ in 0..<(try Int(decoding: &buffer)) {
            let tag: Int = try buffer.decodeCount(limit: 3, "step")
            decoded.append(tag == 0 ? .test(try buffer.unpack()) : tag == 1 ? .not : tag == 2 ? .and : .or)
            height += 1 - min(tag, 2)
            guard height > 0 else { throw .invalid("condition") }
        }
        guard height == 1 else { throw .invalid("condition") }
        steps = decoded
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.pack(steps.count)
        for step in steps {
            switch step {
            case .test(let comparison): buffer.pack(0, comparison)
            case .not: buffer.pack(1)
            case .and: buffer.pack(2)
            case .or: buffer.pack(3)
            }
        }
    }
}

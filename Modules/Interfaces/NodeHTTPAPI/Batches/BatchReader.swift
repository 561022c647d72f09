import JSONText
import NIOHTTP1
import StateMachines

/// Reads the operations of a batch from its JSON array, and stops at the first limit that it exceeds.
///
/// A mistake within an operation is that operation's error, and the others still run. The batch as a whole is rejected
/// if it is not JSON, if it has too many operations, or if one of them has more values than any operation can have.
struct BatchReader {
    /// The most values in an operation, with nested ones. This also bounds the depth. No valid operation has 20.
    static let valueLimit = 32

    private enum Failure: Error {
        case tooManyOperations
        case tooManyValues
    }

    private var scanner: JSONScanner
    private var operations: [BatchOperation] = []
    /// The operation that is being read, and the number of its values so far.
    private var current = BatchOperation()
    private var valueCount = 0

    private init(_ bytes: UnsafeRawBufferPointer) {
        // The body may begin with a byte order mark.
        scanner = JSONScanner(bytes, from: bytes.starts(with: [0xef, 0xbb, 0xbf]) ? 3 : 0)
    }

    /// Returns the operations in a body, which may have `limit` of them.
    static func operations(in body: ByteBuffer, limit: Int) throws(Problem) -> [BatchOperation] {
        try body.withUnsafeReadableBytes { bytes -> Result<[BatchOperation], Problem> in
            var reader = BatchReader(bytes)
            do {
                try reader.readArray(limit: limit)
                return .success(reader.operations)
            } catch Failure.tooManyOperations {
                return .failure(.tooLarge("the batch", limit: limit, unit: "operations"))
            } catch Failure.tooManyValues {
                return .failure(reader.tooManyValues)
            } catch {
                let place = (error as? JSONScanner.Malformed).map { ", from byte \($0.offset) on" } ?? ""
                return .failure(
                    Problem(.badRequest, "malformed", "the body is not a JSON array of operations in UTF-8\(place)"))
            }
        }.get()
    }

    private var tooManyValues: Problem {
        let unknown = current.firstUnknownName
        var problem = Problem(
            .badRequest, "malformed",
            "operation \(operations.count + 1) has more than \(Self.valueLimit) fields or nested values, "
                + (unknown.map { "and \($0) is the first unknown one" } ?? "but must be a flat object"))
        problem.limit = Self.valueLimit
        problem.parameter = unknown
        return problem
    }

    private mutating func readArray(limit: Int) throws {
        try scanner.expect("[")
        while try scanner.hasElement(before: "]", isFirst: operations.isEmpty) {
            guard operations.count < limit else { throw Failure.tooManyOperations }
            try readOperation()
            operations.append(current)
        }
        try scanner.expectEnd()
    }

    private mutating func readOperation() throws {
        (current, valueCount) = (BatchOperation(), 0)
        guard scanner.skip("{") else {
            _ = try readValue()
            current.isFlatObject = false
            return
        }
        while try scanner.hasElement(before: "}", isFirst: valueCount == 0) {
            let name = try scanner.string()
            try scanner.expect(":")
            if let value = try readValue(isBase64: name == "value"), let name {
                if !current.fields.contains(where: { $0.name == name }) { current.fields.append((name, value)) }
            } else {
                current.isFlatObject = false
            }
        }
    }

    /// Reads any value, and returns it if it is a scalar.
    private mutating func readValue(isBase64: Bool = false) throws -> JSONScanner.Scalar? {
        valueCount += 1
        guard valueCount <= Self.valueLimit else { throw Failure.tooManyValues }
        let ownCount = valueCount
        if scanner.skip("[") {
            while try scanner.hasElement(before: "]", isFirst: valueCount == ownCount) {
                _ = try readValue()
            }
        } else if scanner.skip("{") {
            while try scanner.hasElement(before: "}", isFirst: valueCount == ownCount) {
                _ = try scanner.string()
                try scanner.expect(":")
                _ = try readValue()
            }
        } else {
            return try scanner.scalar(isBase64: isBase64)
        }
        return nil
    }
}

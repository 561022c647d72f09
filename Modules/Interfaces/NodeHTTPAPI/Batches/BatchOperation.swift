import Causality
import Coordinator
import FoundationEssentials
import JSONText
import NIOHTTP1
import StateMachines

/// One operation of a batch, as it was read from its JSON object.
struct BatchOperation {
    /// What an operation asks for.
    enum Parsed {
        case get(GetRequest, Resolution)
        case write(KeyWrite)

        var key: ByteBuffer {
            switch self {
            case .get(let get, _): get.key
            case .write(let write): write.put.key
            }
        }

        var isWrite: Bool {
            if case .write = self { true } else { false }
        }
    }

    /// The fields with scalar values, in their order. Of several with one name, the first counts.
    var fields: [(name: String, value: JSONScanner.Scalar)] = []
    /// Whether the operation is an object, and has no other fields.
    var isFlatObject = true

    private static let keyNames = ["op", "key", "keyBase64"]
    private static let writeNames = ["context", "ifMatch", "ifNoneMatch"]
    private static let valueNames = ["value", "contentType"]
    private static let putNames = keyNames + writeNames + valueNames
    private static let namesWithoutValue = keyNames + writeNames

    /// Returns the request that the operation stands for.
    func parse(limits: HTTPAPIConfiguration, valueByteLimit: Int) throws(Problem) -> Parsed {
        guard isFlatObject else {
            throw Problem(.badRequest, "malformed", "an operation must be an object of strings, integers and booleans")
        }
        let operation = try text("op")
        let (names, parameters): ([String], [QueryParameters.Name])
        switch operation {
        case "get": (names, parameters) = (Self.keyNames, QueryParameters.Name.get)
        case "put": (names, parameters) = (Self.putNames, QueryParameters.Name.put)
        case "delete": (names, parameters) = (Self.namesWithoutValue, QueryParameters.Name.delete)
        case "increment": (names, parameters) = (Self.namesWithoutValue, QueryParameters.Name.post)
        default: throw .invalid("op", "must be get, put, delete or increment")
        }

        var query = QueryParameters()
        for (name, value) in fields where !names.contains(name) {
            guard let parameter = QueryParameters.Name(rawValue: name), parameters.contains(parameter) else {
                throw .unknown(name, known: names + parameters.map(\.rawValue))
            }
            try query.set(parameter, to: value.text, limits: limits)
        }
        let key = try key()
        guard operation != "get" else { return .get(GetRequest(key: key, options: query.options), query.resolution) }
        if operation == "increment", query.increment == nil {
            throw .invalid("increment", #"an increment needs an amount, as in "increment": 1"#)
        }
        let content: Sibling.Content =
            switch operation {
            case "put": try self.content(limit: valueByteLimit)
            case "delete": .tombstone
            default: .value(ByteBuffer(), contentType: "")
            }
        let seen = KeyWrite.Fields(
            ifMatch: try text("ifMatch"), ifNoneMatch: try text("ifNoneMatch"), context: try text("context"),
            contextName: "context")
        return .write(try KeyWrite(key: key, content: content, fields: seen, parameters: query))
    }

    /// Whether the operation is a write. One without a readable `op` counts as a write.
    var isWrite: Bool { fields.first { $0.name == "op" }?.value.text != "get" }

    /// The name of the first field that no operation has.
    var firstUnknownName: String? {
        let parameters = QueryParameters.Name.put + QueryParameters.Name.get + QueryParameters.Name.post
        let known = Self.putNames + parameters.map(\.rawValue)
        return fields.first { !known.contains($0.name) }?.name
    }

    private func text(_ name: String) throws(Problem) -> String? {
        guard let field = fields.first(where: { $0.name == name }) else { return nil }
        guard field.value.isString else { throw .invalid(name, "must be a string") }
        return field.value.text
    }

    private func key() throws(Problem) -> ByteBuffer {
        let key: ByteBuffer
        switch (try text("key"), try text("keyBase64")) {
        case (let text?, nil): key = ByteBuffer(string: text)
        case (nil, let base64?): key = try bytes("keyBase64", base64)
        default: throw .invalid("key", "give either key (text) or keyBase64 (arbitrary bytes)")
        }
        guard key.readableBytes > 0 else { throw .invalid("key", "must not be empty") }
        guard key.readableBytes <= RequestLimits.keyBytes else {
            throw .tooLarge("the key", limit: RequestLimits.keyBytes)
        }
        return key
    }

    private func content(limit: Int) throws(Problem) -> Sibling.Content {
        guard let base64 = try text("value") else {
            throw .invalid("value", "a put needs a value, in base64")
        }
        let value = try bytes("value", base64)
        guard value.readableBytes <= limit else { throw .tooLarge("the value", limit: limit) }
        let type = try text("contentType") ?? ""
        guard type.utf8.count <= CausalityLimits.contentTypeBytes else {
            throw .invalid("contentType", "must be at most \(CausalityLimits.contentTypeBytes) bytes long")
        }
        return .value(value, contentType: type)
    }

    private func bytes(_ name: String, _ base64: String) throws(Problem) -> ByteBuffer {
        guard let data = Data(base64Encoded: base64) else { throw .invalid(name, "not valid base64") }
        return ByteBuffer(bytes: data)
    }
}

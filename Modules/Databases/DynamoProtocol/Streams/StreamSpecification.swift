import JSONText
import TableEngine
import TableItems

/// The parameter with which `CreateTable` and `UpdateTable` switch a table's stream on or off.
struct StreamSpecification: Sendable {
    /// `nil` switches the stream off.
    private let view: StreamSchema.View?

    /// Returns `nil` if a request does not have the parameter.
    init?(in request: Parameters) throws(TableError) {
        guard let given = try request["StreamSpecification"]?.members() else { return nil }
        let isEnabled = try given.required("StreamEnabled").flag()
        view =
            isEnabled ? try given.required("StreamViewType").choice(among: StreamSchema.View.allCases, by: \.word) : nil
    }

    func apply(to schema: inout TableSchema) throws(TableError) {
        guard let view else {
            schema.stream?.isEnabled = false
            return
        }
        guard schema.enabledStream == nil else {
            throw .validation(
                "Table already has an enabled stream: \(schema.name). Disable it to get another view type")
        }
        schema.stream = StreamSchema(view)
    }

    /// Writes the members of a table's description that are about its latest stream.
    static func write(of schema: TableSchema, in region: String, to json: inout JSONWriter) {
        guard let stream = schema.stream else { return }
        if stream.isEnabled {
            json.object("StreamSpecification") { json in
                json.write("StreamEnabled", literal: true)
                json.write("StreamViewType", stream.view.word)
            }
        }
        let arn = StreamARN(StreamName(table: schema.name, label: stream.label))
        json.write("LatestStreamArn", arn.text(in: region))
        json.write("LatestStreamLabel", arn.label)
    }
}

extension StreamSchema.View {
    /// Its `StreamViewType`.
    package var word: String {
        switch self {
        case .keysOnly: "KEYS_ONLY"
        case .newImage: "NEW_IMAGE"
        case .oldImage: "OLD_IMAGE"
        case .newAndOldImages: "NEW_AND_OLD_IMAGES"
        }
    }
}

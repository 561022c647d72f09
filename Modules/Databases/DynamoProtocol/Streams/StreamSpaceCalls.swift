import JSONText
import TableEngine
import TableItems

/// The operations with which the command line shows and frees the space of streams. DynamoDB does not have them.
enum StreamSpaceCalls {
    static func measure(_: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        Translation(accesses: [], request: .stream(.measure(table: nil))) { answer, json in
            guard case .stream(.sizes(let sizes)) = answer else { throw Translation.mismatch }
            json.objects("Streams", sizes) { json, size in
                let description = StreamDescription(stream: size.stream, region: origin.region())
                description.writeSummary(to: &json)
                json.write("StreamStatus", description.status)
                json.write("StreamViewType", size.stream.view.word)
                json.write("RecordCount", literal: size.log?.recordCount)
                json.write("SizeBytes", literal: size.log?.byteCount)
                json.write("OutboxBytes", literal: size.outboxBytes)
            }
        }
    }

    static func purge(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let access = DynamoCall.Access(table: try given.tableName(), writes: true)
        return Translation(accesses: [access], request: .stream(.purge(table: access.table))) { answer, json in
            guard case .stream(.streams(let streams)) = answer else { throw Translation.mismatch }
            json.write("StreamCount", literal: streams.count)
        }
    }
}

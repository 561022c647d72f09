import JSONText
import TableItems

/// The questions that tools ask about the service.
enum ServiceCalls {
    static func limits(_: Parameters, from _: DynamoCall.Origin) -> Translation {
        Translation(request: nil) { _, json in
            for name in ["AccountMaxRead", "AccountMaxWrite", "TableMaxRead", "TableMaxWrite"] {
                json.write("\(name)CapacityUnits", literal: Throughput.limit)
            }
        }
    }

    static func endpoints(_: Parameters, from origin: DynamoCall.Origin) -> Translation {
        Translation(request: nil) { _, json in
            json.objects("Endpoints", [origin.host]) { json, host in
                json.write("Address", host)
                json.write("CachePeriodInMinutes", literal: 24 * 60)
            }
        }
    }

    static func backups(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        var translation: Translation = Translation(describing: try given.tableName()) { _, _, json in
            json.object("ContinuousBackupsDescription") { json in
                json.write("ContinuousBackupsStatus", "DISABLED")
                json.object("PointInTimeRecoveryDescription") { $0.write("PointInTimeRecoveryStatus", "DISABLED") }
            }
        }
        translation.absence = { DynamoReply(error: "TableNotFoundException", "Table not found: \($0)") }
        return translation
    }
}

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
}

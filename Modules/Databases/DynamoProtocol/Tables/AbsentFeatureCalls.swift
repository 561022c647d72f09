import JSONText
import TableEngine
import TableItems

/// The questions about features that Toystore lacks. They get the answers of an account that does not use them.
enum AbsentFeatureCalls {
    static func listExports(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        _ = try given["TableArn"]?.tableName()
        _ = try given["MaxResults"]?.integer(1...25)
        return emptyList("ExportSummaries")
    }

    static func listImports(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        _ = try given["TableArn"]?.tableName()
        _ = try given["PageSize"]?.integer(1...25)
        return emptyList("ImportSummaryList")
    }

    static func listGlobalTables(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        _ = try given["Limit"]?.integer(1...Int.max)
        return emptyList("GlobalTables")
    }

    static func listInsights(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        _ = try given["MaxResults"]?.integer(0...100)
        let list = "ContributorInsightsSummaries"
        guard let name = try given["TableName"]?.tableName() else { return emptyList(list) }
        return Translation(describing: name) { _, _, json in writeEmptyList(list, to: &json) }
    }

    static func describeExport(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        failure("ExportNotFoundException", "Export not found: \(try given.required("ExportArn").text(37...1024))")
    }

    static func describeImport(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        failure("ImportNotFoundException", "Import not found: \(try given.required("ImportArn").text(37...1024))")
    }

    static func describeGlobalTable(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let name = try given.required("GlobalTableName").resourceName()
        return failure("GlobalTableNotFoundException", "Global table not found: \(name)")
    }

    static func describeReplicas(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        failure("ResourceNotFoundException", "Global table not found: \(try given.tableName())")
    }

    static func describeKinesis(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        Translation(describing: try given.tableName()) { table, _, json in
            json.write("TableName", table.schema.name)
            writeEmptyList("KinesisDataStreamDestinations", to: &json)
        }
    }

    static func describeInsights(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let index = try given["IndexName"]?.resourceName()
        return Translation(describing: try given.tableName()) { table, _, json in
            if let index, !table.schema.indexes.contains(where: { $0.isGlobal && $0.name == index }) {
                throw TableError(.notFound, "Requested resource not found: Global secondary index: \(index) not found")
            }
            json.write("TableName", table.schema.name)
            json.write("IndexName", index)
            json.write("ContributorInsightsStatus", "DISABLED")
        }
    }

    static func getPolicy(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let resource = try given.required("ResourceArn")
        let name: String
        if let stream = try? StreamARN(resource) {
            name = stream.name.table
        } else {
            name = try resource.tableName(needsARN: true)
        }
        return Translation(describing: name) { _, _, _ in
            throw DynamoReply(
                error: "PolicyNotFoundException", "\(name) has no resource policy: Toystore uses tokens with grants")
        }
    }

    private static func emptyList(_ name: String) -> Translation {
        Translation(request: nil) { _, json in writeEmptyList(name, to: &json) }
    }

    private static func writeEmptyList(_ name: String, to json: inout JSONWriter) {
        json.objects(name, EmptyCollection<String>()) { _, _ in }
    }

    private static func failure(_ type: String, _ message: String) -> Translation {
        Translation(request: nil) { _, _ in throw DynamoReply(error: type, message) }
    }
}

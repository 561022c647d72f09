import DynamoProtocol
import Testing

@Suite struct AbsentFeatureTests {
    private let client: Client = Client(hasIndexes: true)
    private let tables: String = "arn:aws:dynamodb:north:000000000000:table"

    @Test func `lists are empty, and insights are off`() {
        client.expect("ListExports", "", "ExportSummaries:[]")
        client.expect("ListImports", "", "ImportSummaryList:[]")
        client.expect("ListGlobalTables", "", "GlobalTables:[]")
        client.expect("ListContributorInsights", "", "ContributorInsightsSummaries:[]")
        client.expect("DescribeKinesisStreamingDestination", "", "TableName:'books',KinesisDataStreamDestinations:[]")
        client.expect(
            "DescribeContributorInsights", "IndexName:'global'",
            "TableName:'books',IndexName:'global',ContributorInsightsStatus:'DISABLED'")
        client.refuses("ListExports", ["MaxResults:26": "25", "TableArn:'arn:a'": "not the ARN"])
    }

    @Test func `what cannot exist is not found`() {
        client.refuses(
            "GetResourcePolicy", ["'": "grants", "/stream/2027-01-02T03:04:05.678'": "grants"],
            after: "ResourceArn:'\(tables)/books", as: "PolicyNotFound")
        client.refuses("DescribeExport", ["ExportArn:'\(tables)/books/export/1'": "export/1"], as: "ExportNotFound")
        client.refuses("DescribeImport", ["ImportArn:'\(tables)/books/import/1'": "import/1"], as: "ImportNotFound")
        for operation in ["DescribeGlobalTable", "DescribeGlobalTableSettings"] {
            client.refuses(operation, ["GlobalTableName:'books'": "books"], as: "GlobalTableNotFound")
        }
        client.refuses("DescribeTableReplicaAutoScaling", ["": "Global table"], as: "ResourceNotFound")
        client.refuses("DescribeContributorInsights", ["IndexName:'local'": "local"], as: "ResourceNotFound")
    }

    @Test(arguments: [
        "DescribeKinesisStreamingDestination", "DescribeContributorInsights", "ListContributorInsights",
        "GetResourcePolicy",
    ])
    func `a question about a table needs the table, and a grant for it`(operation: String) throws {
        let members = "TableName:'absent',ResourceArn:'\(tables)/absent'"
        client.refuses(operation, [members: "absent"], as: "ResourceNotFound")
        #expect(try client.call(operation, members).accesses == [DynamoCall.Access(table: "absent")])
    }

    @Test(arguments: [
        ("PutResourcePolicy", "grants"), ("DeleteResourcePolicy", "grants"), ("CreateGlobalTable", "regions"),
        ("UpdateContributorInsights", "CloudWatch"), ("EnableKinesisStreamingDestination", "Amazon Kinesis"),
        ("ExportTableToPointInTime", "toystore export"), ("ImportTable", "toystore import"),
    ])
    func `a request to use such a feature is refused with the reason`(operation: String, reason: String) {
        client.refuses(operation, ["": reason], as: "UnknownOperation")
    }
}

# The parameters of CreateTable for a table of table_load.py. If $table is "indexed", it has a global index.
{
    TableName: $table,
    BillingMode: "PAY_PER_REQUEST",
    KeySchema: [{AttributeName: "p", KeyType: "HASH"}, {AttributeName: "s", KeyType: "RANGE"}],
    AttributeDefinitions: [{AttributeName: "p", AttributeType: "S"}, {AttributeName: "s", AttributeType: "N"}]
} | if $table != "indexed" then . else
    .AttributeDefinitions += [{AttributeName: "g", AttributeType: "S"}] | .GlobalSecondaryIndexes = [
        {IndexName: "by-g", KeySchema: [{AttributeName: "g", KeyType: "HASH"}], Projection: {ProjectionType: "ALL"}}
    ]
end

"""The client of tables-copies.sh: `fill`, `show TABLE…`, `add TABLE`, `begin TABLE` or `delete TABLE`."""

import sys
from pprint import pprint

import boto3

client = boto3.client("dynamodb")
UNITS = {"ReadCapacityUnits": 3, "WriteCapacityUnits": 4}
# These differ between a table and its copy, or are estimates.
OWN = ("TableId", "DateTime", "SizeBytes")


def schema(*names):
    return [{"AttributeName": name, "KeyType": kind} for name, kind in zip(names, ("HASH", "RANGE"), strict=False)]


def create(name, tags, attributes=(), **more):
    types = [("p", "S"), ("s", "N"), *attributes]
    client.create_table(
        TableName=name,
        KeySchema=schema("p", "s"),
        AttributeDefinitions=[{"AttributeName": attribute, "AttributeType": kind} for attribute, kind in types],
        Tags=[{"Key": f"tag {number}", "Value": "ü"} for number in range(tags)],
        **more,
    )


def fill():
    some = {"ProjectionType": "INCLUDE", "NonKeyAttributes": ["all"]}
    create(
        "orders",
        2,
        [("b", "B")],
        ProvisionedThroughput=UNITS,
        LocalSecondaryIndexes=[{"IndexName": "local", "KeySchema": schema("p", "b"), "Projection": some}],
        GlobalSecondaryIndexes=[
            {"IndexName": "global", "KeySchema": schema("b", "s"), "Projection": some, "ProvisionedThroughput": UNITS}
        ],
    )
    client.update_time_to_live(TableName="orders", TimeToLiveSpecification={"Enabled": True, "AttributeName": "ends"})
    create("large", 50, BillingMode="PAY_PER_REQUEST")
    create("empty", 1, BillingMode="PAY_PER_REQUEST", DeletionProtectionEnabled=True, TableClass="STANDARD")
    values = [{"N": "0." + "1" * 38}, {"S": 'e\u0301"}\\\n\0😀'}, {"NULL": True}, {"M": {"]": {"BOOL": False}}}]
    values += [{"SS": ["\u00e9", "e\u0301"]}, {"NS": ["1", "2"]}, {"BS": [b"\xff"]}]
    for number in range(40):
        item = {"p": {"S": f"p{number % 7}"}, "s": {"N": str(number)}, "b": {"B": bytes([number % 3])}}
        client.put_item(TableName="orders", Item={**item, "all": {"L": values}})
    # More than a page in one partition key.
    for number, partition in enumerate("aaaabc"):
        item = {"p": {"S": partition}, "s": {"N": str(number)}, "text": {"S": "x" * 380_000}}
        client.put_item(TableName="large", Item=item)


def common(value):
    if isinstance(value, dict):
        return {name: common(part) for name, part in value.items() if not name.endswith(OWN)}
    return [common(part) for part in value] if isinstance(value, list) else value


def show(*names):
    for name in names:
        table = client.describe_table(TableName=name)["Table"]
        pprint(common(table))
        print(client.describe_time_to_live(TableName=name)["TimeToLiveDescription"].get("AttributeName"))
        print(sorted(map(repr, client.list_tags_of_resource(ResourceArn=table["TableArn"])["Tags"])))
        indexes = table.get("LocalSecondaryIndexes", []) + table.get("GlobalSecondaryIndexes", [])
        for source in [{}] + [{"IndexName": index["IndexName"]} for index in indexes]:
            items = client.get_paginator("scan").paginate(TableName=name, **source).search("Items")
            print(*sorted(repr(sorted(item.items())) for item in items), sep="\n")


def add(name):
    create(name, 1, BillingMode="PAY_PER_REQUEST")


def begin(name):
    create(name, 1, BillingMode="PAY_PER_REQUEST", DeletionProtectionEnabled=True)
    mark = {"Key": "toystore:restore", "Value": "toystore restore is incomplete"}
    client.tag_resource(ResourceArn=client.describe_table(TableName=name)["Table"]["TableArn"], Tags=[mark])


def delete(name):
    client.delete_table(TableName=name)


{"fill": fill, "show": show, "add": add, "begin": begin, "delete": delete}[sys.argv[1]](*sys.argv[2:])

"""clients.py use|ignore|show NODE NODE NODE: the checks of tables.sh, or a listing of all tables."""

import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from http.client import HTTPConnection
from itertools import cycle
from pprint import pprint
from threading import Event
from unittest import mock
from urllib.parse import urlsplit
from uuid import uuid4

from boto3.dynamodb.conditions import Attr, Key
from common import SESSION, check_index, client, create, error_of, index_on, key, number, post, scan, wait_until
from pynamodb.attributes import NumberAttribute, UnicodeAttribute, VersionAttribute
from pynamodb.connection import Connection
from pynamodb.exceptions import PutError, TransactWriteError
from pynamodb.indexes import AllProjection, GlobalSecondaryIndex, KeysOnlyProjection, LocalSecondaryIndex
from pynamodb.models import Model
from pynamodb.transactions import TransactGet, TransactWrite

NODES = sys.argv[2:]
first, second, third = map(client, NODES)


class ByAuthor(GlobalSecondaryIndex):
    class Meta:
        projection = AllProjection()

    author = UnicodeAttribute(hash_key=True)


class ByVotes(LocalSecondaryIndex):
    class Meta:
        projection = KeysOnlyProjection()

    forum = UnicodeAttribute(hash_key=True)
    votes = NumberAttribute(range_key=True)


class Post(Model):
    class Meta:
        table_name = "posts"
        billing_mode = "PAY_PER_REQUEST"

    forum = UnicodeAttribute(hash_key=True)
    title = UnicodeAttribute(range_key=True)
    author = UnicodeAttribute()
    votes = NumberAttribute()
    version = VersionAttribute()
    by_author = ByAuthor()
    by_votes = ByVotes()


def raised(kind, action):
    try:
        action()
    except kind as error:
        return error
    raise AssertionError(f"there is no {kind.__name__}")


def addition(name):
    return {"TableName": "things", "Key": key(name), "UpdateExpression": "ADD n :n",
            "ExpressionAttributeValues": {":n": number(1)}}


def add_once(node, attempt):
    headers = {"amz-sdk-invocation-id": "one", "amz-sdk-request": f"attempt={attempt}"}
    reply = post(node, "UpdateItem", addition("unsigned") | {"ReturnValues": "UPDATED_NEW"}, headers)
    assert reply == (200, {"Attributes": {"n": number(1)}}), reply
    client(node).transact_write_items(
        TransactItems=[{"Update": addition(name)} for name in ("left", "right")], ClientRequestToken="one")


def a_time_to_live_is_switched_on():
    create(first, "sessions", indexed="ends")
    now = int(time.time())
    first.put_item(TableName="sessions", Item=key("earlier") | {"ends": number(now - 1)})
    second.update_time_to_live(TableName="sessions", TimeToLiveSpecification={"Enabled": True, "AttributeName": "ends"})
    for name, seconds in (("short", 2), ("renewed", 2), ("renewed", 86_400)):
        third.put_item(TableName="sessions", Item=key(name) | {"ends": number(now + seconds)})
    third.put_item(TableName="sessions", Item=key("endless"))


def boto3_reads_at_one_node_what_it_has_written_at_another():
    here, there = (SESSION.resource("dynamodb", endpoint_url=node).Table("orders") for node in NODES[:2])
    address = {"customer": "zoë", "placed": -1}
    item = address | {"exact": Decimal("9" * 38), "bytes": b"\0\xff", "sets": [{"a", "😀"}, {1, 2}, {b"a"}],
                      "nested": {"none": None, "flag": False, "empty": ""}}
    here.put_item(Item=item)
    assert there.get_item(Key=address)["Item"] == item
    error = error_of(there.put_item, Item=address, ConditionExpression=Attr("customer").not_exists())
    assert error["Error"]["Code"] == "ConditionalCheckFailedException", error
    assert here.delete_item(Key=address, ReturnValues="ALL_OLD")["Attributes"] == item
    with here.batch_writer() as batch:
        for placed in range(30):
            batch.put_item({"customer": "zoë", "placed": placed})
    query = {"KeyConditionExpression": Key("customer").eq("zoë") & Key("placed").lt(12), "ScanIndexForward": False}
    page = there.query(**query, Limit=5)
    rest = here.query(**query, ExclusiveStartKey=page["LastEvaluatedKey"])
    assert [each["placed"] for each in page["Items"] + rest["Items"]] == list(range(11, -1, -1))


def pynamodb_has_indexes_versions_and_transactions():
    def vote(*posts):
        with TransactWrite(connection=Connection()) as transaction:
            for each in posts:
                transaction.update(each, actions=[Post.votes.add(1)])

    Post.create_table(wait=True)
    for forum, title, author, votes in (("swift", "a", "ann", 10), ("swift", "b", "bob", 9), ("c", "c", "ann", 0)):
        Post(forum, title, author=author, votes=votes).save()
    assert [each.title for each in Post.by_votes.query("swift")] == ["b", "a"]
    stale = Post.get("swift", "a")
    vote(*Post.by_author.query("ann"))
    assert raised(PutError, stale.save).cause_response_code == "ConditionalCheckFailedException"
    reasons = raised(TransactWriteError, lambda: vote(Post.get("c", "c"), stale)).cancellation_reasons
    assert [reason and reason.code for reason in reasons] == [None, "ConditionalCheckFailed"], reasons
    with TransactGet(connection=Connection()) as transaction:
        found = [transaction.get(Post, "swift", "a"), transaction.get(Post, "c", "c")]
    assert [each.get().votes for each in found] == [11, 1]


def an_index_is_added_under_writes():
    def write(dynamodb):
        while not is_built.wait(0.02):
            name, attributes = key(random.randrange(40)), random.choice([{}, {"score": number(random.randrange(9))}])
            if random.random() < 0.3:
                dynamodb.delete_item(TableName="things", Key=name)
            else:
                dynamodb.put_item(TableName="things", Item=name | attributes)

    def is_active():
        return third.describe_table(TableName="things")["Table"]["GlobalSecondaryIndexes"][0]["IndexStatus"] == "ACTIVE"

    create(first, "things")
    with SESSION.resource("dynamodb").Table("things").batch_writer() as batch:
        for name in range(75):
            batch.put_item({"id": str(name), "score": name % 9})
    is_built = Event()
    with ThreadPoolExecutor() as pool:
        writers = pool.map(write, (second, third))
        try:
            first.update_table(
                TableName="things", GlobalSecondaryIndexUpdates=[{"Create": index_on("score")}],
                AttributeDefinitions=[{"AttributeName": "score", "AttributeType": "N"}])
            wait_until(is_active, "the index is built")
        finally:
            is_built.set()
        list(writers)
    check_index(second, "things", "score")


def a_repeated_request_counts_once():
    add_once(NODES[0], 1)
    add_once(NODES[1], 2)
    error = error_of(third.transact_write_items, TransactItems=[{"Update": addition("left")}], ClientRequestToken="one")
    assert error["Error"]["Code"] == "IdempotentParameterMismatchException", error

    def send_copy(request, **_):
        assert "Signature=" in request.headers["Authorization"].decode()
        retry = {**request.headers, "amz-sdk-request": "attempt=2"}
        assert post(NODES[1], "UpdateItem", request.body, retry)[0] == 200

    doubling = client(NODES[0])
    doubling.meta.events.register("before-send", send_copy)
    for _ in range(2):
        doubling.update_item(**addition("signed"))
    for node, retries in zip(NODES, ("0/0", "1/25", "0/0"), strict=True):
        post(node, "UpdateItem", addition("php"), {"aws-sdk-invocation-id": "one", "aws-sdk-retry": retries})
    for name, count in (("php", 2), ("unsigned", 1), ("left", 1), ("right", 1), ("signed", 2)):
        assert third.get_item(TableName="things", Key=key(name))["Item"]["n"] == number(count), name


def workers_that_share_their_invocation_ids_all_count():
    def work(dynamodb):
        for _ in range(5):
            dynamodb.update_item(**addition("forked"))
        try:
            dynamodb.put_item(TableName="things", Item=key("lock"), ConditionExpression="attribute_not_exists(id)")
        except dynamodb.exceptions.ConditionalCheckFailedException:
            return False
        return True

    with mock.patch("uuid.uuid4", return_value=uuid4()), ThreadPoolExecutor() as pool:
        assert sum(pool.map(work, (first, second, third))) == 1
    assert first.get_item(TableName="things", Key=key("forked"))["Item"]["n"] == number(15)


def a_retry_whose_item_is_no_longer_kept_ends_with_an_error():
    update = addition("large") | {"ReturnValues": "ALL_NEW"}

    def lose_reply(attempts, **_):
        if attempts > 1:
            return None
        for _ in range(5):
            second.update_item(**update)
        return 0

    first.put_item(TableName="things", Item=key("large") | {"text": {"S": "x" * 400_000}})
    unlucky = client(NODES[0])
    unlucky.meta.events.register("needs-retry", lose_reply)
    error = error_of(unlucky.update_item, **update)
    assert error["Error"]["Code"] == "ReplyNotKeptException" and "was applied" in error["Error"]["Message"], error
    assert error["ResponseMetadata"]["RetryAttempts"] == 1, error
    removed = third.delete_item(TableName="things", Key=key("large"), ReturnValues="ALL_OLD")
    assert removed["Attributes"]["n"] == number(6)


def bad_input_has_no_effect():
    def put(name="bad", **attributes):
        return {"TableName": "things", "Item": key(name) | attributes}

    before = scan(first, "things")
    start = b'{"TableName": "things", "Item": {"id": {"S": "bad"}'
    large = put("large", text={"S": "x" * 410_000})
    for kind, operation, body in (
        ("Validation", "PutItem", large),
        ("Validation", "PutItem", put("k" * 2049)),
        ("Validation", "PutItem", put(n=number("1" * 39))),
        ("Validation", "PutItem", put(score={"S": "not the type of the index"})),
        ("Validation", "UpdateItem", addition("bad") | {"UpdateExpression": "ADD n :n,"}),
        ("Validation", "BatchWriteItem",
         {"RequestItems": {"things": [{"PutRequest": {"Item": each["Item"]}} for each in (put(), large)]}}),
        ("Validation", "TransactWriteItems", {"TransactItems": [{"Put": put(name)} for name in range(101)]}),
        ("Validation", "TransactWriteItems", {"TransactItems": [{"Put": put()}] * 2}),
        ("ResourceNotFound", "TransactWriteItems",
         {"TransactItems": [{"Put": put()}, {"Put": put() | {"TableName": "absent"}}]}),
        ("", "PutItem", start + b"}"),
        ("", "PutItem", start + b"}} and more"),
        ("", "PutItem", start + b', "text": {"S": "\xff"}}}'),
        ("", "PutItem", start + b', "deep": ' + b'{"L": [' * 20_000 + b"]}" * 20_000 + b"}}"),
        ("UnknownOperation", "CreateBackup", {"TableName": "things", "BackupName": "without-archive"}),
        ("Validation", "ExecuteStatement", {"Statement": "INSERT INTO things VALUE {'id': 'bad'} and more"}),
    ):
        status, reply = post(NODES[1], operation, body)
        assert status == 400 and reply["__type"].endswith(f"{kind}Exception"), (str(body)[:200], status, reply)
    connection = HTTPConnection(urlsplit(NODES[1]).netloc, timeout=60)
    headers = {"X-Amz-Target": "DynamoDB_20120810.PutItem", "Content-Length": 17 << 20}
    connection.request("POST", "/", start + b"}}", headers)
    assert connection.getresponse().status == 413
    assert scan(third, "things") == before


def expired_items_are_deleted():
    wait_until(lambda: len(scan(first, "sessions")) <= 2, "two items have expired")
    assert {item["id"]["S"] for item in scan(second, "sessions")} == {"renewed", "endless"}
    check_index(third, "sessions", "ends")


def changes_of(table: str) -> list[dict]:
    """Returns the records of a table's stream, each from another node."""
    readers = cycle([SESSION.client("dynamodbstreams", endpoint_url=node) for node in NODES])
    arn = next(readers).list_streams(TableName=table)["Streams"][0]["StreamArn"]
    (shard,) = next(readers).describe_stream(StreamArn=arn)["StreamDescription"]["Shards"]
    start = next(readers).get_shard_iterator(StreamArn=arn, ShardId=shard["ShardId"], ShardIteratorType="TRIM_HORIZON")
    iterator, records = start["ShardIterator"], []
    while (page := next(readers).get_records(ShardIterator=iterator, Limit=1))["Records"]:
        iterator = page["NextShardIterator"]
        records += page["Records"]
    return records


def a_stream_has_the_changes_from_all_nodes() -> None:
    create(first, "watched")
    first.update_table(TableName="watched", StreamSpecification={"StreamEnabled": True, "StreamViewType": "OLD_IMAGE"})
    first.get_waiter("table_exists").wait(TableName="watched")
    second.put_item(TableName="watched", Item=key("a"))
    third.put_item(TableName="watched", Item={**key("a"), "n": number(1)})
    first.delete_item(TableName="watched", Key=key("a"))
    wait_until(lambda: len(changes_of("watched")) >= 3, "the stream has all records")
    changes = [(record["eventName"], record["dynamodb"].get("OldImage")) for record in changes_of("watched")]
    assert changes == [("INSERT", None), ("MODIFY", key("a")), ("REMOVE", {**key("a"), "n": number(1)})], changes


if sys.argv[1] == "show":
    pprint(changes_of("watched"))
    # This changes nothing as long as the nodes remember these requests.
    add_once(NODES[1], 3)
    for table in first.list_tables()["TableNames"]:
        pprint(second.describe_table(TableName=table)["Table"])
        pprint(second.describe_time_to_live(TableName=table)["TimeToLiveDescription"])
        pprint(scan(third, table))
elif sys.argv[1] == "ignore":
    for attempt in (1, 2):
        fields = {"amz-sdk-invocation-id": "one", "amz-sdk-request": f"attempt={attempt}"}
        post(NODES[2], "UpdateItem", addition("ignored"), fields)
        third.transact_write_items(TransactItems=[{"Update": addition("ignored")}], ClientRequestToken="two")
    assert first.get_item(TableName="things", Key=key("ignored"))["Item"]["n"] == number(3)
else:
    for check in (
        a_time_to_live_is_switched_on,
        boto3_reads_at_one_node_what_it_has_written_at_another,
        pynamodb_has_indexes_versions_and_transactions,
        an_index_is_added_under_writes,
        a_repeated_request_counts_once,
        workers_that_share_their_invocation_ids_all_count,
        a_retry_whose_item_is_no_longer_kept_ends_with_an_error,
        a_stream_has_the_changes_from_all_nodes,
        bad_input_has_no_effect,
        expired_items_are_deleted,
    ):
        check()
        print("ok:", check.__name__.replace("_", " "), flush=True)

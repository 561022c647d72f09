"""The clients of tables-security.sh. The current folder has a file with the keys of each name."""

import http.client
import json
import os
import ssl
import sys
import zlib
from pathlib import Path
from urllib.parse import urlsplit

import boto3
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from pynamodb.attributes import UnicodeAttribute
from pynamodb.models import Model

URL = os.environ["AWS_ENDPOINT_URL_DYNAMODB"]
DENIED = "AccessDeniedException"


class Cart(Model):
    class Meta:
        table_name = "shop-carts"
        billing_mode = "PAY_PER_REQUEST"
        host = URL

    id = UnicodeAttribute(hash_key=True)
    content = UnicodeAttribute()


def keys(name):
    return [line.partition("=")[2] for line in Path(name).read_text().split()]


def client(key, secret, url=URL, service: str = "dynamodb"):
    return boto3.client(service, endpoint_url=url, aws_access_key_id=key, aws_secret_access_key=secret)


def outcome(call, **parameters):
    try:
        call(**parameters)
    except ClientError as error:
        return error.response["Error"]["Code"]
    return "ok"


def check_grants():
    Cart.create_table(wait=True)
    Cart("7", content="milk").save()
    assert Cart.get("7").content == "milk"
    shop, reader, writer, other = everybody = [client(*keys(name)) for name in ("shop", "reader", "writer", "keys")]
    # The first request of a connection, and longer than a stranger may send.
    shop.put_item(TableName="shop-carts", Item={"id": {"S": "large"}, "content": {"S": "x" * 390_000}})
    wages = {
        "TableName": "wages",
        "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
    }
    key = {"id": {"S": "8"}}
    put = {"TableName": "shop-carts", "Item": key}
    both = [{"Put": put}, {"Put": {"TableName": "wages", "Item": key}}]
    for operation, parameters, allowed in [
        ("create_table", wages, [writer]),
        ("describe_table", {"TableName": "shop-carts"}, [shop, reader, writer]),
        ("get_item", {"TableName": "shop-carts", "Key": key}, [shop, reader]),
        ("put_item", put, [shop, writer]),
        ("put_item", {**put, "ReturnValues": "ALL_OLD"}, [shop]),
        ("batch_get_item", {"RequestItems": {"shop-carts": {"Keys": [key]}, "wages": {"Keys": [key]}}}, []),
        ("transact_write_items", {"TransactItems": both}, [writer]),
    ]:
        outcomes = [outcome(getattr(each, operation), **parameters) for each in everybody]
        assert outcomes == ["ok" if each in allowed else DENIED for each in everybody], (operation, outcomes)
    names = [each.list_tables()["TableNames"] for each in (reader, writer, other)]
    assert names == [["shop-carts"], ["shop-carts", "wages"], []], names


def check_streams() -> None:
    enabled = {"StreamEnabled": True, "StreamViewType": "KEYS_ONLY"}
    for table in ("shop-carts", "wages"):
        client(*keys("writer")).update_table(TableName=table, StreamSpecification=enabled)
    reader, *_ = everybody = [client(*keys(name), service="dynamodbstreams") for name in ("reader", "writer", "keys")]
    names = [[stream["TableName"] for stream in each.list_streams()["Streams"]] for each in everybody]
    assert names == [["shop-carts"], ["shop-carts", "wages"], []], names
    stream = {"StreamArn": reader.list_streams()["Streams"][0]["StreamArn"]}
    (shard,) = reader.describe_stream(**stream)["StreamDescription"]["Shards"]
    start = {**stream, "ShardId": shard["ShardId"], "ShardIteratorType": "LATEST"}
    place = {"ShardIterator": reader.get_shard_iterator(**start)["ShardIterator"]}
    for operation, parameters in (("describe_stream", stream), ("get_shard_iterator", start), ("get_records", place)):
        outcomes = [outcome(getattr(each, operation), **parameters) for each in everybody]
        assert outcomes == ["ok", DENIED, DENIED], (operation, outcomes)


def check_logins():
    assert outcome(client(keys("shop")[0], keys("reader")[1]).list_tables) == "InvalidSignatureException"
    assert outcome(client(*keys("brief")).list_tables) == "ExpiredTokenException"
    assert outcome(client(*keys("shop"), URL.replace("https", "http")).list_tables) == DENIED

    context = ssl.create_default_context(cafile="ca.pem")
    connection = http.client.HTTPSConnection(urlsplit(URL).netloc, context=context)

    def send(fields, body="{}", path="/"):
        connection.request("POST", path, body, fields)
        response = connection.getresponse()
        answer = response.read()
        assert response.headers["x-amz-crc32"] == str(zlib.crc32(answer))
        assert not response.will_close
        return json.loads(answer).get("__type", "ok").rpartition("#")[2]

    unsigned = {"X-Amz-Target": "DynamoDB_20120810.ListTables"}

    def sign(url):
        request = AWSRequest("POST", url, unsigned, "{}")
        SigV4Auth(Credentials(*keys("shop")), "dynamodb", "anywhere").add_auth(request)
        return dict(request.headers)

    # The signature may leave out the port, but it cannot have another port or host.
    hosts = ["127.0.0.1", "127.0.0.1:1", "localhost"]
    assert [send(sign(f"https://{host}")) for host in hosts] == ["ok"] + 2 * ["InvalidSignatureException"]
    assert send(sign(URL + "/?a=1"), path="/?a=1") == "ValidationException"
    signed = sign(URL)
    # A signature is for one request, and not for its connection.
    assert [send(signed), send(unsigned)] == ["ok", "MissingAuthenticationTokenException"]
    assert [send(signed), send(signed, '{"Limit":1}')] == ["ok", "InvalidSignatureException"]
    assert send({**unsigned, "Authorization": "Bearer " + Path("bearer").read_text().strip()}) == "ok"
    assert send({**unsigned, "Authorization": "Bearer " + keys("shop")[1]}) == "ok"
    assert send({**unsigned, "Authorization": "Bearer " + keys("shop")[0]}) == "UnrecognizedClientException"


if sys.argv[1] == "grants":
    check_grants()
    check_streams()
    check_logins()
else:
    print(*(outcome(client(*keys(name)).describe_limits) for name in sys.argv[2:]))

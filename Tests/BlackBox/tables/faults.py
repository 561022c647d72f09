"""faults.py NODE…: the clients of tables-faults.sh, and their checks.

The file `progress` has the least number of successes among the kinds of call. Once there is a file `finish`, the
clients stop, and the tables are checked through the first node. CLIENTS is the number of clients that use all nodes,
and LOST_REPLIES the share of their first attempts that they repeat although they have a reply.
"""

import itertools
import os
import random
import sys
from collections import Counter
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from pathlib import Path
from threading import Event

from botocore import exceptions
from common import check_index, client, create, key, number, post, scan, wait_until

NODES = sys.argv[1:]
ACCOUNTS = range(8)
# The calls that share a counter. Each also adds to an attribute of its own there, which shows how often it counts.
COUNTER_CALLS = 300
TEMPORARY = {"ServiceUnavailable", "InternalServerError", "ThrottlingException", "TransactionConflictException",
             "TransactionInProgressException", "TransactionConflict", "ThrottlingError", "None"}
numbers = itertools.count()
is_over = Event()
errors = []


def addition(table, name, **amounts):
    return {
        "TableName": table,
        "Key": key(name),
        "UpdateExpression": "ADD " + ", ".join(f"{each} :{each}" for each in amounts),
        "ExpressionAttributeValues": {f":{each}": number(amount) for each, amount in amounts.items()},
    }


def amounts_of(call):
    generator = random.Random(call)
    amount = generator.randint(1, 1000)
    return dict(zip(generator.sample(ACCOUNTS, 2), (-amount, amount), strict=True))


def transfer(dynamodb, call):
    updates = [addition("accounts", account, balance=amount) for account, amount in amounts_of(call).items()]
    updates.append(addition("plain", f"transfer-{call}", **{f"call{call}": 1}))
    return dynamodb.transact_write_items(TransactItems=[{"Update": each} for each in updates])


def balances(reply):
    return [int(each["Item"]["balance"]["N"]) if "Item" in each else 0 for each in reply["Responses"]]


def read_accounts(dynamodb, _):
    reply = dynamodb.transact_get_items(
        TransactItems=[{"Get": {"TableName": "accounts", "Key": key(account)}} for account in ACCOUNTS])
    assert sum(balances(reply)) == 0, f"the balances {balances(reply)} do not have the sum 0"
    return reply


def increment(dynamodb, call):
    # With an index, an update is a transaction over several shards.
    table = ("plain", "accounts")[call % 2]
    return dynamodb.update_item(**addition(table, f"counter-{call // COUNTER_CALLS}", balance=1, **{f"call{call}": 1}))


def put_or_delete(dynamodb, call):
    name = key(f"other-{random.randrange(call // 20 + 1)}")
    if call % 3:
        return dynamodb.put_item(TableName="accounts", Item=name | {"balance": number(call % 50)})
    return dynamodb.delete_item(TableName="accounts", Key=name)


KINDS = (transfer, read_accounts, increment, put_or_delete)
done, failed, repeated = ({kind: set() for kind in KINDS} for _ in range(3))


def run_client(dynamodb):
    while not is_over.wait(random.random() / 50):
        call, kind = next(numbers), random.choice(KINDS)
        try:
            if kind(dynamodb, call)["ResponseMetadata"]["RetryAttempts"]:
                repeated[kind].add(call)
            done[kind].add(call)
        except (exceptions.ConnectionError, exceptions.HTTPClientError) as error:
            errors.append(type(error).__name__)
            failed[kind].add(call)
        except exceptions.ClientError as error:
            reasons = error.response.get("CancellationReasons", [error.response["Error"]])
            assert {reason["Code"] for reason in reasons} <= TEMPORARY, error.response
            errors.append(error.response["Error"]["Code"])
            failed[kind].add(call)


def balanced_client():
    """Returns a client whose attempts go to any node, as behind a load balancer."""
    def redirect(request, **_):
        request.url = random.choice(NODES)

    def lose_reply(attempts, **_):
        return 0.01 if attempts == 1 and random.random() < float(os.getenv("LOST_REPLIES", "0")) else None

    dynamodb = client(NODES[0])
    dynamodb.meta.events.register("needs-retry", lose_reply)
    dynamodb.meta.events.register("before-send", redirect)
    return dynamodb


def run_load():
    clients = [*map(client, NODES), *(balanced_client() for _ in range(int(os.getenv("CLIENTS", "23"))))]
    with ThreadPoolExecutor(len(clients)) as pool:
        runs = [pool.submit(run_client, each) for each in clients]
        while not Path("finish").exists() and not wait(runs, 0.1, FIRST_EXCEPTION).done:
            Path("next").write_text(str(min(map(len, done.values()))))
            Path("next").rename("progress")
        is_over.set()
    for run in runs:
        run.result()


def has_no_intents(table):
    # SDKs drop this field.
    return post(NODES[0], "DescribeTable", {"TableName": table})[1]["Table"].get("PendingIntents") == 0


def check_tables(dynamodb):
    wait_until(lambda: has_no_intents("accounts") and has_no_intents("plain"), "no intent is left")
    applied = Counter()
    for item in scan(dynamodb, "accounts") + scan(dynamodb, "plain"):
        calls = {int(name[4:]): int(value["N"]) for name, value in item.items() if name.startswith("call")}
        assert not item["id"]["S"].startswith("counter") or item["balance"] == number(sum(calls.values())), item
        applied.update(calls)
    for kind in (transfer, increment):
        wrong = {call: applied[call] for call in done[kind] if applied[call] != 1}
        wrong |= {call: applied[call] for call in failed[kind] if applied[call] > 1}
        assert not wrong, f"these calls of {kind.__name__} count so often: {wrong}"
        assert repeated[kind], f"no {kind.__name__} has succeeded by a retry"
    expected = Counter()
    for call in (done[transfer] | failed[transfer]) & applied.keys():
        expected.update(amounts_of(call))
    found = balances(read_accounts(dynamodb, 0))
    assert found == [expected[account] for account in ACCOUNTS], f"the balances are {found}, not {expected}"
    check_index(dynamodb, "accounts", "balance")


create(client(NODES[0]), "accounts", indexed="balance")
create(client(NODES[0]), "plain")
run_load()
for kind in KINDS:
    print(f"{kind.__name__}: {len(done[kind])} done ({len(repeated[kind])} by a retry), {len(failed[kind])} failed")
print(f"the failures: {dict(Counter(errors))}")
check_tables(client(NODES[0]))

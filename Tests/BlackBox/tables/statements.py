"""statements.py NODE NODE NODE: PartiQL with boto3, each call at the next node."""

import sys
from itertools import cycle

from common import client, create, error_of, key, number

nodes = cycle(map(client, sys.argv[1:]))
create(next(nodes), "scores", indexed="points")
names = [f"o'{place:02}" for place in range(20)]
inserts = [{"Statement": "INSERT INTO scores VALUE {'id': ?, 'points': 1}", "Parameters": [{"S": name}]}
           for name in names]
reply = next(nodes).batch_execute_statement(Statements=[{"Statement": "DELETE FROM absent WHERE id = 'a'"}, *inserts])
assert [each.get("Error", {}).get("Code") for each in reply["Responses"]] == ["ResourceNotFound"] + [None] * 20, reply
assert error_of(next(nodes).execute_statement, **inserts[0])["Error"]["Code"] == "DuplicateItemException"

for _ in range(2):
    next(nodes).execute_transaction(ClientRequestToken="transfer", TransactStatements=[
        {"Statement": "UPDATE scores SET points = points - 1 WHERE id = 'o''00' AND points > 0"},
        {"Statement": "UPDATE scores SET points = points + 1 WHERE id = 'o''01'"},
    ])
reply = next(nodes).execute_statement(Statement='SELECT * FROM "scores"."points" WHERE points IN [0, 2]')
assert reply["Items"] == [key(names[0]) | {"points": number(0)}, key(names[1]) | {"points": number(2)}], reply

select = {"Statement": f"SELECT id FROM scores WHERE id IN [{', '.join('?' * 20)}] ORDER BY id DESC",
          "Parameters": [{"S": name} for name in names], "Limit": 7}
pages = [next(nodes).execute_statement(**select)]
for _ in range(2):
    pages.append(next(nodes).execute_statement(**select, NextToken=pages[-1]["NextToken"]))
assert [item for page in pages for item in page["Items"]] == [key(name) for name in reversed(names)], pages
assert "NextToken" not in pages[-1]
next(nodes).delete_table(TableName="scores")

"""The HTTP routes, DynamoDB's operations and the Redis commands of a running node."""

import json
import re
import socket
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

from promise import REQUIRES, Promise

HOST = "127.0.0.1"
TIMEOUT = 60
WITH_SUBCOMMANDS = {
    "CLIENT", "CLUSTER", "COMMAND", "CONFIG", "LATENCY", "MEMORY", "OBJECT", "PUBSUB", "SCRIPT", "SLOWLOG", "XGROUP",
    "XINFO",
}
# The protocol cannot list its operations, so a node is asked for each name that is quoted in this folder.
OPERATIONS_SOURCE = Path(__file__).parents[3] / "Modules/Tables/DynamoProtocol"


def promises(base_port: int) -> Iterator[Promise]:
    description = json.loads(request(base_port + 1, "GET", "/openapi.json")[1])
    yield from (Promise("HTTP", text) for text in routes(description, base_port + 1))
    yield from (Promise("Redis", text) for text in commands(base_port + 2))
    yield from (Promise("atomic Redis", text) for text in commands(base_port + 3))
    for service in ("DynamoDB", "DynamoDBStreams"):
        yield from (Promise(service, text) for text in table_operations(base_port + 1, service))


def request(port: int, method: str, path: str) -> tuple[str, bytes]:
    """Returns the header Allow and the body of the response."""
    with closing(HTTPConnection(HOST, port, timeout=TIMEOUT)) as connection:
        connection.request(method, path)
        response = connection.getresponse()
        return response.getheader("Allow", ""), response.read()


def routes(description: dict[str, Any], port: int) -> Iterator[str]:
    """Lists the routes of an OpenAPI description that the node really serves, with their parameters."""
    shared = description["components"]["parameters"]
    for path, operations in description["paths"].items():
        # No route has this method, so the node only names those that it has.
        allowed, _ = request(port, "PATCH", path.replace("{key}", "key"))
        for method in re.findall("[A-Z]+", allowed):
            route = f"{method} {path}"
            yield route
            for entry in operations.get("parameters", []) + operations.get(method.lower(), {}).get("parameters", []):
                parameter = shared[entry["$ref"].rpartition("/")[2]] if "$ref" in entry else entry
                name = f"{parameter['in']} parameter {parameter['name']}"
                yield f"{route} has the {name}"
                yield from (f"{route} has the {name}={value}" for value in parameter.get("schema", {}).get("enum", []))
                if parameter.get("required"):
                    yield route + REQUIRES + name


def table_operations(port: int, service: str = "DynamoDB") -> Iterator[str]:
    """Lists the operations of a service that the node performs, or whose missing parameters it complains of."""
    source = "".join(file.read_text() for file in OPERATIONS_SOURCE.rglob("*.swift"))
    with closing(HTTPConnection(HOST, port, timeout=TIMEOUT)) as connection:
        for name in sorted(set(re.findall(r'"([A-Z][a-z]\w+)"', source))):
            connection.request("POST", "/", b"{}", {"X-Amz-Target": f"{service}_20120810.{name}"})
            response = connection.getresponse()
            error = json.load(response).get("__type", "")
            if response.status == 200 or error.endswith("#ValidationException"):
                yield name


def commands(port: int) -> Iterator[str]:
    """Lists the commands, and the subcommands of those that have any."""
    names = words(port, "COMMAND LIST")
    yield from names
    for name in WITH_SUBCOMMANDS.intersection(names):
        yield from (f"{name} {subcommand}" for subcommand in words(port, f"{name} HELP"))


def words(port: int, command: str) -> list[str]:
    """Returns the elements of a command's reply that are single words."""
    with socket.create_connection((HOST, port), TIMEOUT) as connection, connection.makefile("rb") as replies:
        connection.sendall(f"{command}\r\nQUIT\r\n".encode())
        lines = replies.read().decode().upper().splitlines()[:-1]
    return [line.lstrip("+") for line in lines if re.fullmatch(r"\+?[A-Z][A-Z_.-]*", line)]

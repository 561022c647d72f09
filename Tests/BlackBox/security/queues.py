"""queues.py PORT TOYSTORE OTHER_PORT: the clients of queue-tokens.sh. Each token is in the file of its name."""

import subprocess
import sys
import time
from pathlib import Path

import redis


def connect(token, database, port=sys.argv[1]):
    return redis.SSLConnection(host="127.0.0.1", port=int(port), db=database, password=Path(token).read_text(),
                               ssl_ca_certs="ca.pem", protocol=2, socket_timeout=60, decode_responses=True)


def ask(connection, *command):
    connection.send_command(*command)
    try:
        return connection.read_response()
    except redis.ResponseError as error:
        return error


def check_channels(token):
    own, listener = connect(token, 3), connect(token, 3)
    other, eavesdropper = connect("all", 2), connect("all", 2)
    ask(eavesdropper, "SUBSCRIBE result")
    ask(eavesdropper, "PSUBSCRIBE *")
    for command in ["SUBSCRIBE result", "SUBSCRIBE news mail", "PSUBSCRIBE *", "PSUBSCRIBE mail?*", "PUBLISH result 1",
                    "SUBSCRIBE __keyspace@2__:a"]:
        assert isinstance(ask(own, command), redis.exceptions.NoPermissionError), command
    for count, command in enumerate(["SUBSCRIBE news", "PSUBSCRIBE mail:*", "PSUBSCRIBE __keyevent@3__:*"], 1):
        assert ask(listener, command)[2] == count, command
    assert ask(own, "PUBSUB CHANNELS") == ["news"]
    assert ask(own, "PUBSUB NUMSUB result") == ["result", 0]

    script = "redis.call('set', KEYS[1], 1) return redis.pcall('publish', ARGV[1], 'sent')"
    assert "--channel" in str(ask(own, "EVAL", script, 1, token, "result"))
    for command in [["PUBLISH result 1"], ["EVAL", script, 1, token, "result"]]:
        replies = [ask(own, "MULTI"), ask(own, "SET", token, 1), ask(own, *command), ask(own, "EXEC")]
        assert isinstance(replies[-1], redis.ResponseError), replies
    assert ask(own, "EXISTS", token) == 0

    ask(own, "CONFIG SET notify-keyspace-events E$")
    assert ask(own, "EVAL", script, 1, token, "mail:1") == 0
    assert eavesdropper.read_response()[-2:] == ["mail:1", "sent"]
    assert ask(other, "PUBLISH result 1") > 0 and ask(own, "PUBLISH news 1") > 0
    assert [listener.read_response()[-2] for _ in range(3)] == ["__keyevent@3__:set", "mail:1", "news"]


def check_databases():
    """Each subscriber has its own messages last, so it would have got any others before them."""
    listeners = {token: connect(token, 0, sys.argv[3]) for token in ["reader", "one", "mail"]}
    for listener in listeners.values():
        ask(listener, "SUBSCRIBE news")
    one, two, mail = connect("one", 1), connect("two", 2), connect("mail", 3)
    ask(one, "PUBLISH news one")
    ask(one, "EVAL", "redis.call('publish', 'news', 'script')", 0)
    for command in ["MULTI", "PUBLISH news transaction", "EXEC"]:
        ask(one, command)
    ask(connect("one", 0), "PUBLISH news unselected")
    ask(two, "PUBLISH news two")
    ask(mail, "PUBLISH news mail")
    ask(one, "PUBLISH news end")
    expected = {"reader": ["two"], "one": ["one", "script", "transaction", "unselected", "end"], "mail": ["mail"]}
    for token, messages in expected.items():
        assert (got := [listeners[token].read_response()[-1] for _ in messages]) == messages, (token, got)
    for command in ["PUBSUB CHANNELS", "SCRIPT FLUSH"]:
        assert isinstance(ask(two, command), redis.exceptions.NoPermissionError), command
    for listener in listeners.values():
        ask(listener, "UNSUBSCRIBE")


def check_revocation():
    producer = connect("all", 2)
    # They do not read, so they do not answer the shutdown of TLS either.
    workers = [connect("worker", 2) for _ in range(3)]
    for worker in workers:
        worker.send_command("BLPOP jobs 0")

    def wait_for(blocked):
        deadline = time.monotonic() + 60
        while f"blocked_clients:{blocked}" not in ask(producer, "INFO clients"):
            assert time.monotonic() < deadline, f"not {blocked} clients are blocked"

    wait_for(3)
    subprocess.run([sys.argv[2], "token", "revoke", "worker", "--secret-file", "secret"], check=True)
    ask(producer, "RPUSH jobs 1 2 3")
    wait_for(0)
    assert (jobs := ask(producer, "LRANGE jobs 0 -1")) == ["1", "2", "3"], jobs


check_revocation()
check_channels("mail")
check_channels("stored")
check_databases()

"""Draws the commands of commands.txt, alone, in scripts and in transactions."""

import hashlib
import re
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).parent
SCRIPTS = (HERE / "scripts.lua").read_bytes().splitlines()[1:]
ONE_KEY, SEVERAL_KEYS, ALONE, RARE = (
    [line for line in section.splitlines()[1:] if line and not line.startswith("#")]
    for section in (HERE / "commands.txt").read_text().split("\n## ")[1:]
)

KEYS = {
    "string": [b"s1", b"s2", b"s\x00\xfe\r\n"],
    "counter": [b"n1", b"n2"],
    "hash": [b"h1", b"h2"],
    "set": [b"e1", b"e2"],
    "zset": [b"z1", b"z2"],
    "list": [b"l1", b"l2"],
}
ANY_KEY = [key for keys in KEYS.values() for key in keys]
LARGEST, SMALLEST = b"9223372036854775807", b"-9223372036854775808"
MEMBERS = [b"", b"a", b"A", b"ab", b"b", b"c", b"1", b"2", b"10", b"-1", b"a b", b"\x00", b"\xff\r\n", "é".encode()]
NUMBERS = b"0 1 -1 2 2.5 -0.25 0.1 3e2 1e17 1e-5 .5 5. 0x10 123456789.125".split()
CHOICES = {
    "member": MEMBERS,
    "integer": [*b"0 1 1 -1 2 7 -20 255 1000000".split(), LARGEST, SMALLEST],
    "float": [*NUMBERS, b"inf"],
    "score": [*NUMBERS, b"1", b"2", b"-0", b"inf", b"-inf", b"1e308"],
    "bound": [*NUMBERS, *b"(0 (1 (2.5 -inf -inf -inf +inf +inf +inf (inf (".split()],
    "limit": [b"-", b"+"] * 6 + [bracket + member for member in MEMBERS for bracket in (b"[", b"(")],
    "index": b"0 0 0 1 2 3 5 20 -1 -1 -1 -2 -4 -20".split(),
    "few": b"0 1 1 2 3 50 -1 -2".split(),
    "bit": [b"0", b"1"],
    "offset": b"0 1 7 8 13 31 64 200".split(),
    "position": b"0 3 8 61 #0 #1 #3".split(),
    "field": b"u1 u4 u8 u63 u64 i1 i5 i8 i32 i64".split(),
    "pattern": [b"*", b"*", b"a*", b"?", b"?1", b"[a-h]*", b"[^a]*", b"*\\b", b"*\xfe*"],
}
# None of these is a time in the near future, or a large size that Redis would allocate.
BAD = [b"", b"x", b"0", b"-1", b"-0", b"01", b"+1", b" 1", b"1 ", b"1.5", b"nan", LARGEST, LARGEST + b"0", SMALLEST]
YEAR_2100 = 4_102_444_800


class Key(bytes):
    """An argument that is a key."""


class Word(bytes):
    """An argument that commands.txt spells out."""


@dataclass
class Command:
    arguments: list
    #: The command whose reply this one returns: itself, or the one that its script calls.
    name: str

    @classmethod
    def of(cls, *arguments):
        return cls(list(arguments), arguments[0].decode().upper())

    @property
    def keys(self):
        return {each for each in self.arguments if isinstance(each, Key)}

    def __bytes__(self):
        return b"*%d\r\n" % len(self.arguments) + b"".join(b"$%d\r\n%s\r\n" % (len(a), a) for a in self.arguments)

    def __str__(self):
        return " ".join(repr(each)[1:120] for each in self.arguments)


class Generator:
    def __init__(self, random):
        self.random = random
        self.last_key = None

    def episode(self):
        """Returns a few commands that belong together."""
        kinds = {
            lambda: self.draw(ONE_KEY): 70,
            lambda: self.draw(SEVERAL_KEYS): 5,
            lambda: self.draw(ALONE): 3,
            lambda: self.draw(RARE, spoils=False): 1.5,
            self.command_in_script: 8,
            self.script: 5,
            self.transaction: 6,
            self.batch: 1.5,
        }
        return self.random.choices(list(kinds), list(kinds.values()))[0]()

    def command_in_script(self, lines=ONE_KEY, key=None):
        first, *rest = self.draw(lines, key, spoils=False)
        name, key, *arguments = first.arguments
        source = b"return redis.%s(ARGV[1], KEYS[1], unpack(ARGV, 2))" % self.random.choice([b"call", b"pcall"])
        verb = self.random.choice([b"EVAL"] * 5 + [b"EVAL_RO"])
        return [Command([verb, source, b"1", key, name, *arguments], first.name), *rest]

    def script(self):
        source = self.random.choice(SCRIPTS)
        digest = hashlib.sha1(source).hexdigest().encode()
        arguments = b"1", self.argument("key"), self.argument("value"), self.argument("integer")
        suffix = self.random.choice([b"", b"", b"_RO"])
        if self.random.random() < 0.5:
            return [Command.of(b"EVAL" + suffix, source, *arguments)]
        calls = (b"SCRIPT", b"LOAD", source), (b"SCRIPT", b"EXISTS", digest), (b"EVALSHA" + suffix, digest, *arguments)
        return [Command.of(*call) for call in calls]

    def transaction(self):
        """Returns a transaction on one key, which the client may have watched, and changed since."""
        kind = self.random.choice(list(KEYS))
        key = self.argument(kind)
        lines = [line for line in ONE_KEY if re.search(rf"\b({kind}|key)\b", line)]

        def some(most):
            return [command for _ in range(self.random.randint(0, most)) for command in self.draw(lines, key)]

        before = [Command.of(b"WATCH", key), *some(1)] if self.random.random() < 0.5 else []
        body = some(4) + (self.command_in_script(lines, key) if self.random.random() < 0.2 else [])
        end = self.random.choice([b"EXEC"] * 9 + [b"DISCARD"])
        return [*before, Command.of(b"MULTI"), *body, Command.of(end)]

    def batch(self):
        """Returns a transaction on several keys, like a default pipeline of redis-py."""
        body = [command for _ in range(4) for command in self.draw(SEVERAL_KEYS, spoils=False)]
        return [Command.of(b"MULTI"), *body, Command.of(b"EXEC")]

    def draw(self, lines, key=None, spoils=True):
        """Returns the commands of one of these lines. If `key` is given, they have no other key."""
        choose, text = self.random.choice, self.random.choice(lines)
        text = re.sub(r"<(.*?)>", lambda match: " ".join([match[1]] * self.random.randint(1, 4)), text)
        text = re.sub(r"\{(.*?)\}", lambda match: choose(match[1].split("|")), text)
        text = re.sub(r"\[(.*?)\]", lambda match: choose(["", choose(match[1].split("|"))]), text)
        commands = [Command.of(*(self.argument(word, key) for word in part.split())) for part in text.split(";")]
        if spoils and self.random.random() < 0.1:
            self.spoil(commands[0].arguments, may_add_key=key is None)
        return commands

    def spoil(self, arguments, may_add_key):
        """Replaces, drops or adds an argument, or writes the words in lower case."""
        drawn = [index for index, argument in enumerate(arguments) if not isinstance(argument, Key | Word)]
        way = self.random.randrange(6)
        if way < 3 and drawn:
            arguments[self.random.choice(drawn)] = self.random.choice(BAD)
        elif way == 3 and len(arguments) > 1:
            arguments.pop()
        elif way == 4 and (may_add_key or arguments[0] not in (b"DEL", b"UNLINK", b"EXISTS", b"TOUCH")):
            arguments.append(b"extra")
        else:
            arguments[:] = [Word(each.lower()) if isinstance(each, Word) else each for each in arguments]

    def argument(self, kind, key=None):
        random = self.random
        if kind in KEYS or kind == "key":
            keys = ANY_KEY if kind == "key" or random.random() < 0.04 else KEYS[kind]
            self.last_key = Key(key or random.choice(keys))
            return self.last_key
        match kind:
            case "words":
                return Key(b"words")
            case "same":
                return self.last_key
            case "value":
                return random.choice([random.choice(MEMBERS), random.randbytes(random.choice([1, 3, 8, 70, 300]))])
            case "seconds" | "milliseconds":
                # These are hours apart, so that GT and LT do not depend on when a command arrives.
                return b"%d" % (random.randrange(1, 100_000) * (10**4 if kind == "seconds" else 10**7))
            case "date" | "instant":
                second = random.choice([YEAR_2100, YEAR_2100, YEAR_2100 + 1, YEAR_2100 + 1000, 1000])
                return b"%d" % (second if kind == "date" else second * 1000 + random.choice([0, 499, 500]))
        return random.choice(CHOICES[kind]) if kind in CHOICES else Word(kind.encode())

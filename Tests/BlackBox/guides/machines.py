"""The machines on which a reader types: shells in namespaces, connected by a bridge. This needs namespaces itself."""

import os
import re
import select
import shlex
import subprocess
import tty
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]

# A server accepts only the ports that the operator's guide tells the reader to open.
FIREWALL = """
table inet firewall {
    chain input {
        type filter hook input priority 0; policy drop;
        tcp flags & (syn | ack) != syn accept
        tcp dport 7400-7404 accept
        udp dport 7400 accept
    }
}
"""


class Machine:
    """A shell that keeps its variables and its folder from one command to the next."""

    def __init__(self, home, path, launcher=()):
        self.home = home
        self._output = home.with_suffix(".output")
        # On a terminal, curl does not show its progress either.
        (home / ".curlrc").write_text("no-progress-meter\n")
        self._environment = {"HOME": home, "PATH": f"{path}:/usr/sbin:/usr/bin:/sbin:/bin", "LANG": "C.UTF-8"}
        self._launcher = launcher
        self.open_shell()

    def open_shell(self) -> None:
        """Takes a new shell for the commands that follow. What the previous one has started keeps running."""
        self._shell = subprocess.Popen(
            [*self._launcher, "bash"], cwd=self.home, env=self._environment,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0,
        )

    def run(self, command, seconds):
        """Returns the exit status of a command, or None if it has not ended in time, and its output."""
        self._output.unlink(missing_ok=True)
        self._shell.stdin.write(f"{{ {command}\n}} </dev/null &>{shlex.quote(str(self._output))}; echo $?\n".encode())
        has_ended = select.select([self._shell.stdout], [], [], seconds)[0]
        return int(self._shell.stdout.readline()) if has_ended else None, self.output()

    def start(self, command: str, seconds: float) -> tuple[int | None, str]:
        """Like `run`, but does not wait for the command to end."""
        return self.run(command + " &", seconds)

    def output(self):
        """Returns what the last command has printed so far."""
        return self._output.read_text(errors="replace")

    def _prepare(self, command):
        status, output = self.run(command, 60)
        if status != 0:
            raise RuntimeError(f"{command}: {output}")


class Workstation(Machine):
    """The reader's own machine, in a clone whose programs are built already. They may be installed too."""

    def __init__(self, folder, programs, is_installed):
        home = folder / "clone"
        (home / ".build").mkdir(parents=True)
        for build in ("debug", "release"):
            (home / ".build" / build).symlink_to(programs)
        (home / "tools").symlink_to(ROOT / "tools")
        super().__init__(home, f"{HERE / 'bin'}:{programs}" if is_installed else HERE / "bin")
        self._prepare("ip link set lo up")


class Server(Machine):
    """A machine with an installed release, and its own /etc, /var/lib and /var/log. nX has the address 10.0.0.X."""

    def __init__(self, name, folder, programs):
        home = folder / name
        home.mkdir(exist_ok=True)  # scp may have brought a file already
        super().__init__(home, f"{HERE / 'bin'}:{programs}", ["unshare", "--net", "--mount"])
        self._prepare(
            "mkdir -p .etc/systemd/system .var/{lib,log} && cp -a /etc/{alternatives,ld.so.cache,passwd} .etc && "
            f"cp {shlex.quote(str(ROOT))}/tools/lib/release/toystore-node.service .etc/systemd/system && "
            "mount --bind .etc /etc && mount --bind .var/lib /var/lib && mount --bind .var/log /var/log"
        )
        if not os.path.exists("/proc/sys/net/ipv4/conf/switch"):
            subprocess.run("ip link add switch up type bridge".split(), check=True)
        cable = f"ip link add to-{name} up master switch type veth peer name eth0 netns {self._shell.pid}"
        subprocess.run(cable.split(), check=True)
        number = name[1:] if name[1:].isdigit() else 100
        self._prepare(f"ip link set lo up && ip address add 10.0.0.{number}/24 dev eth0 && ip link set eth0 up")
        self._prepare(f"nft {shlex.quote(FIREWALL)}")


class RedisTerminal:
    """A terminal on the reader's own machine, in which redis-cli keeps one connection to an address."""

    PROMPT = re.compile(r"^[\d.]+:\d+\S*> \Z", re.MULTILINE)
    # redis-cli adds this to a reply that has taken more than half a second.
    DURATION = re.compile(r"^\(\d+\.\d\ds\)\r?\n", re.MULTILINE)

    def __init__(self, address):
        host, port = address.split(":")
        self._terminal, device = os.openpty()
        tty.setraw(device)
        # On a dumb terminal, redis-cli does not redraw its line.
        environment = {"TERM": "dumb", "REDISCLI_HISTFILE": os.devnull, "PATH": os.defpath}
        subprocess.Popen(
            ["redis-cli", "-h", host, "-p", port], env=environment, stdin=device, stdout=device, stderr=device
        )
        status, output = self._read(60)
        if status != 0:
            raise RuntimeError(f"redis-cli does not connect to {address}: {output}")

    def run(self, command, seconds):
        """Returns 0, or None if the prompt has not come back in time, and the reply."""
        os.write(self._terminal, f"{command}\n".encode())
        return self._read(seconds)

    def _read(self, seconds):
        received = b""
        while select.select([self._terminal], [], [], seconds)[0]:
            received += os.read(self._terminal, 65536)
            text = received.decode(errors="replace")
            if prompt := self.PROMPT.search(text):
                return 0, self.DURATION.sub("", text[: prompt.start()])
        return None, received.decode(errors="replace")

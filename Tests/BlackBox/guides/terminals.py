"""The reader's own machine, with commands that print to pseudo-terminals."""

import os
import re
import select
import subprocess
import termios
import time
from collections.abc import Callable
from pathlib import Path

from machines import Workstation

CONTROL_CODE = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")


class Terminal:
    """A pseudo-terminal of 120 columns, and the text on it."""

    def __init__(self) -> None:
        self._controller, self.device = os.openpty()
        termios.tcsetwinsize(self.device, (50, 120))
        self._received = b""

    def clear(self) -> None:
        self.text()
        self._received = b""

    def press_control_c(self) -> None:
        os.write(self._controller, b"\x03")

    def text(self) -> str:
        """Returns the text without its colours. A carriage return erases its line, as progress displays intend."""
        while select.select([self._controller], [], [], 0)[0]:
            self._received += os.read(self._controller, 65536)
        lines = CONTROL_CODE.sub("", self._received.decode(errors="replace")).split("\r\n")
        return "\n".join(line.rpartition("\r")[2] for line in lines)

    def wait(self, has_ended: Callable[[], object], seconds: float) -> bool:
        """Returns whether a command has ended in time. Reads meanwhile, because a full terminal would block it."""
        deadline = time.monotonic() + seconds
        while not has_ended():
            if time.monotonic() > deadline:
                return False
            self.text()
            time.sleep(0.02)
        return True


class Desktop(Workstation):
    """A workstation on which each command that keeps running has a terminal of its own, until Ctrl-C ends it."""

    def __init__(self, folder: Path, programs: Path) -> None:
        self._running: list[tuple[subprocess.Popen[bytes], Terminal]] = []
        self._terminal_of_shell = Terminal()
        super().__init__(folder, programs, is_installed=False)
        (self.home / ".curlrc").unlink()

    def run(self, command: str, seconds: float) -> tuple[int | None, str]:
        self._terminal = self._terminal_of_shell
        self._terminal.clear()
        device = os.ttyname(self._terminal.device)
        self._shell.stdin.write(f"{{ {command}\n}} </dev/null &>{device}; echo $?\n".encode())
        has_ended = self._terminal.wait(lambda: select.select([self._shell.stdout], [], [], 0)[0], seconds)
        return int(self._shell.stdout.readline()) if has_ended else None, self.output()

    def start(self, command: str, seconds: float) -> tuple[int | None, str]:
        self._terminal = Terminal()
        device = self._terminal.device
        # If the test runs in the background, it has inherited that SIGINT is ignored.
        process = subprocess.Popen(
            ["env", "--default-signal=INT", "setsid", "--ctty", "bash", "-c", command],
            cwd=self.home, env=self._environment, stdin=device, stdout=device, stderr=device,
        )
        self._running.append((process, self._terminal))
        return 0, self.output()

    def output(self) -> str:
        return self._terminal.text()

    def interrupt(self, seconds: float) -> bool:
        """Presses Ctrl-C in the terminal of each command that keeps running. Returns whether all have ended in time."""
        running, self._running = self._running, []
        for _, terminal in running:
            terminal.press_control_c()
        return all(terminal.wait(lambda job=job: job.poll() is not None, seconds) for job, terminal in running)

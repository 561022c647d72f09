"""The checks of lock.sh: check.py ADDRESS PID PID PID, with the address of the second node, and all their processes."""

import json
import os
import select
import signal
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PATIENCE = 60
# A shell that survives SIGTERM, with an orphan in another session that ignores it. Both end with their input.
STUBBORN = """
exec 3<&0; orphan=$(trap '' TERM; setsid cat <&3 >/dev/null 2>&1 & echo $!)
trap 'echo term' TERM; echo $$ $orphan $PPID; read line; read line
"""
# Prints the number of each signal, up to a SIGUSR2.
COUNTING = """python3 -uc '
import os, signal
signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
print(os.getpid(), os.getppid())
while (number := signal.sigwait(signal.valid_signals())) != signal.SIGUSR2:
    print(int(number))
'"""


def toystore(*arguments, **options):
    done = subprocess.run(
        ["toystore", *arguments], capture_output=True, text=True, timeout=PATIENCE, check=False, **options
    )
    return done.returncode, done.stdout, done.stderr


def first_remark(*options):
    """Returns the first line of a `toystore lock` that waits."""
    with subprocess.Popen(["toystore", "lock", *options, "--", "true"], stderr=subprocess.PIPE, text=True) as waiter:
        line = waiter.stderr.readline() if select.select([waiter.stderr], [], [], PATIENCE)[0] else ""
        waiter.kill()
        return line


def with_late_keeper(seconds):
    """Returns an environment in which the keeper takes that long to leave the job."""
    return os.environ | {"LD_PRELOAD": str(Path("slow-setsid.so").resolve()), "SETSID_SECONDS": str(seconds)}


def until(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


class Holder(subprocess.Popen):
    """A script that holds a lock. Its first line has the IDs of processes."""

    def __init__(self, *options, script=STUBBORN, env=None):
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        command = ["toystore", "lock", *options, "--", "sh", "-c", script]
        super().__init__(command, text=True, process_group=0, env=env, **pipes)
        self.processes = self.stdout.readline().split()
        assert self.processes, self.stderr.read()

    def is_working(self):
        return any(Path(f"/proc/{process}/cwd").exists() for process in self.processes)

    def result(self):
        status = self.wait(PATIENCE)
        assert not self.is_working()
        return status, self.stdout.read(), self.stderr.read()


def the_command_gets_its_arguments_and_descriptors_and_gives_its_status():
    words = ["a b", "", "$(echo x);*", "--", "--help", "-h", "--json", "--version", "-n", "é"]
    assert toystore("lock", "a", "--", "printf", "%s|", *words) == (0, "|".join(words) + "|", "")
    assert toystore("lock", "l", "--", "printf", b"caf\xe9", encoding="latin-1") == (0, "café", "")
    script = "cat; echo $TOYSTORE_FENCE >&2; toystore-node --print-config >/dev/null && exit 42"
    assert toystore("lock", "-n", "a", "--", "sh", "-c", script, input="in") == (42, "in", "2\n")
    assert toystore("lock", "lost", "--", "toystore", "delete", "--atomic", "lock/lost")[0] == 75
    extra = os.pipe()
    for command in ["ls", "/proc/self/fd"], ["grep", "^Sig[BI]", "/proc/self/status"]:
        expected = subprocess.check_output(command, pass_fds=extra, text=True)
        assert toystore("lock", "-n", "a", "--", *command, pass_fds=extra) == (0, expected, "")
    for command, status in (["no such"], 127), (["/"], 126), (["sh", "-c", "kill -9 $$"], 137):
        assert toystore("lock", "-n", "a", "--", *command)[0] == status


def holders_take_turns_in_the_order_of_their_fences():
    script = "echo $TOYSTORE_FENCE >>turns; sleep 0.1; echo $TOYSTORE_FENCE >>turns"
    with ThreadPoolExecutor(4) as pool:
        assert set(pool.map(lambda _: toystore("lock", "b", "--", "sh", "-c", script), range(8))) == {(0, "", "")}
    turns = [int(line) for line in Path("turns").read_text().split()]
    assert turns == sorted(turns) and len(set(turns)) == 8, turns


def a_lock_that_was_taken_without_an_answer_is_taken_again():
    listener = socket.create_server(("127.0.0.1", 0))

    def lose_answer():
        with listener, listener.accept()[0] as client, socket.create_connection(tuple(sys.argv[1].split(":"))) as node:
            passed = b""
            while b"lock/k" not in passed:
                source = select.select([client, node], [], [])[0][0]
                passed = source.recv(65536)
                (node if source is client else client).sendall(passed)
            until(lambda: toystore("get", "lock/k", "--strict")[0] == 0)

    threading.Thread(target=lose_answer, daemon=True).start()
    nodes = f"127.0.0.1:{listener.getsockname()[1]},{sys.argv[1]}"
    assert toystore("lock", "k", "-n", "--node", nodes, "--", "echo") == (0, "\n", "")


def signals_reach_the_command_and_the_lock_is_released():
    for number in signal.SIGHUP, signal.SIGINT, signal.SIGUSR1:
        holder = Holder("-n", "c", script=f"trap 'exit 9' {number:d}; echo $$; while [ -e n1 ]; do sleep 0.1; done")
        holder.send_signal(number)
        assert holder.result() == (9, "", "")
    holder = Holder("-n", "c", script="sleep 100 & echo $!; read line")
    holder.terminate()
    status, output, errors = holder.result()
    assert (status, output) == (-signal.SIGTERM, "") and f"sleep {holder.processes[0]}" in errors, errors


def a_daemon_is_ended_and_named_or_left_running():
    start = ["--", "sh", "-c", "setsid nohup sleep 100 </dev/null >/dev/null 2>&1 & echo $!"]
    status, daemon, errors = toystore("lock", "daemon", *start)
    assert status == 0 and not Path("/proc", daemon.strip()).exists()
    assert f"sleep {int(daemon)}" in errors and "--leave-running" in errors, errors
    status, daemon, errors = toystore("lock", "daemon", "--leave-running", *start)
    assert (status, errors) == (0, ""), errors
    try:
        # This outlasts the second that a keeper gives to what is left.
        assert toystore("lock", "daemon", "-n", "--", "sleep", "2")[0] == 0
        assert Path("/proc", daemon.strip(), "cmdline").read_bytes().startswith(b"sleep")
    finally:
        os.kill(int(daemon), signal.SIGKILL)
    holder = Holder("daemon", "--leave-running", "--ttl", "1h")
    holder.kill()
    until(lambda: not holder.is_working())


def a_signal_to_the_job_reaches_the_command_once():
    for start in "exec ", "exec setsid ":
        holder = Holder("m", script=start + COUNTING)
        for number in signal.SIGHUP, signal.SIGINT, signal.SIGTERM:
            os.killpg(holder.pid, number)
            assert int(holder.stdout.readline()) == number
        # As `pkill -f toystore` does: to all but the command.
        command, keeper = holder.processes
        children = subprocess.check_output(["pgrep", "-P", keeper], text=True).split()
        for process in [keeper, *set(children) - {command}, holder.pid]:
            os.kill(int(process), signal.SIGUSR2)
        assert holder.result() == (0, "", "")


def those_who_wait_learn_who_holds_the_lock_and_what_ends_the_wait():
    holder = Holder("n", script="echo $$; read line")
    assert f"{socket.gethostname()} pid {holder.pid} " in toystore("lock", "n", "-n", "--", "true")[2]
    assert "give --wait" in first_remark("n", "--timeout", "20s")
    holder.communicate("\n")


def the_command_has_the_terminal():
    terminal, device = os.openpty()
    pipes = dict.fromkeys(["stdin", "stdout", "stderr"], device)
    subprocess.Popen(["setsid", "--ctty", "env", "HISTFILE=", "bash", "--norc"], **pipes)
    for keys, answer in [
        (b"toystore lock d -- sh -c 'echo re\"\"ady; exec sed s/^/got-/ /dev/tty'\n", b"ready"),
        (b"one\n", b"got-one"),
        (b"\x1a", b"Stopped"),
        (b"fg\n", b"/dev/tty'\r\n"),
        (b"two\n", b"got-two"),
        (b"\x03", b"bash-"),
        (b"toystore lock -n d -- echo status-$?; exit\n", b"status-130"),
    ]:
        os.write(terminal, keys)
        shown = b""
        while answer not in shown or select.select([terminal], [], [], 0.2)[0]:
            assert select.select([terminal], [], [], PATIENCE)[0], (keys, shown)
            shown += os.read(terminal, 4096)


def nothing_outlives_a_killed_toystore_or_job_or_keeper():
    holders = [Holder(name, "--ttl", "1h") for name in "efg"]
    holders[0].kill()
    os.killpg(holders[1].pid, signal.SIGKILL)
    os.kill(int(holders[2].processes[2]), signal.SIGKILL)
    until(lambda: not any(holder.is_working() for holder in holders))


def the_command_of_a_stopped_toystore_ends_before_the_next_begins():
    holder = Holder("h", "--ttl", "8s", env=with_late_keeper(1))
    os.killpg(holder.pid, signal.SIGSTOP)
    assert toystore("lock", "h", "--", "ls", *(f"/proc/{each}" for each in holder.processes[:2]))[:2] == (2, "")
    holder.send_signal(signal.SIGCONT)
    assert holder.result()[:2] == (75, "term\n")


def a_command_does_not_begin_after_its_deadline():
    # The keeper leaves the job after the deadline for SIGTERM, and before that for SIGKILL.
    assert toystore("lock", "o", "--ttl", "5s", "--", "echo", env=with_late_keeper(2.3))[:2] == (75, "")


def a_command_begins_although_no_signal_can_be_queued():
    command = ["prlimit", "--sigpending=0", "toystore", "lock", "p", "--", "echo"]
    assert subprocess.check_output(command, text=True, timeout=PATIENCE) == "\n"


def a_lock_that_is_taken_away_ends_the_command_and_stays_with_the_other():
    holder = Holder("i", "--ttl", "12s", "--json")
    toystore("put", "lock/i", "another", "--atomic")
    status, output, complaint = holder.result()
    assert (status, output) == (75, "term\n") and "overwritten" in json.loads(complaint)["failure"]
    assert toystore("lock", "i", "-n", "--", "echo")[:2] == (1, "")
    assert toystore("lock", "i", "-w", "1", "-E", "7", "--", "echo") == (7, "", "")


def the_lock_is_renewed_without_its_node_but_not_without_a_majority():
    holder = Holder("j", "--ttl", "10s")
    assert toystore("lock", "j", "--wait", "1s", "--", "echo")[:2] == (1, "")
    os.kill(int(sys.argv[2]), signal.SIGKILL)
    assert toystore("lock", "j", "--wait", "11s", "--node", sys.argv[1], "--", "echo")[:2] == (1, "")
    assert holder.is_working()
    os.kill(int(sys.argv[3]), signal.SIGKILL)
    assert holder.result()[:2] == (75, "term\n")


with ThreadPoolExecutor(3) as checks:
    results = [
        checks.submit(check)
        for check in [
            the_command_of_a_stopped_toystore_ends_before_the_next_begins,
            the_command_gets_its_arguments_and_descriptors_and_gives_its_status,
            holders_take_turns_in_the_order_of_their_fences,
            a_lock_that_is_taken_away_ends_the_command_and_stays_with_the_other,
            signals_reach_the_command_and_the_lock_is_released,
            a_daemon_is_ended_and_named_or_left_running,
            a_lock_that_was_taken_without_an_answer_is_taken_again,
            a_signal_to_the_job_reaches_the_command_once,
            those_who_wait_learn_who_holds_the_lock_and_what_ends_the_wait,
            the_command_has_the_terminal,
            nothing_outlives_a_killed_toystore_or_job_or_keeper,
            a_command_does_not_begin_after_its_deadline,
            a_command_begins_although_no_signal_can_be_queued,
        ]
    ]
if failures := [result.exception() for result in results if result.exception()]:
    raise ExceptionGroup("checks have failed", failures)
the_lock_is_renewed_without_its_node_but_not_without_a_majority()

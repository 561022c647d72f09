#define _GNU_SOURCE
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "CCommandKeeper.h"
#include "processes.h"

// A message to the keeper: a signal for the command, or else new deadlines.
typedef struct {
    int64_t signal;
    toystore_keeper_deadlines deadlines;
} order;

// In milliseconds. Processes that the command leaves behind, such as a `tee` of its output, get a moment to finish.
enum { tick = 100, leftover_time = 1000 };
static const int passed_signals[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGALRM, 0};
// This process's end of the socket between the caller and the keeper.
static int channel = -1;
static pid_t keeper;
static bool leaves_leftovers;

int64_t toystore_keeper_now(void) {
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

// A signal that is ignored, as under nohup, stays ignored.
static void handle_passed_signals(struct sigaction action) {
    for (const int *number = passed_signals; *number; number++) {
        struct sigaction before;
        if (sigaction(*number, NULL, &before) == 0 && before.sa_handler != SIG_IGN) sigaction(*number, &action, NULL);
    }
}

// -- In the keeper, whose signals are all blocked --

static _Noreturn void report(toystore_keeper_result result) {
    send(channel, &result, sizeof result, MSG_NOSIGNAL);
    _exit(0);
}

// Takes a blocked signal if it is pending, or arrives within some milliseconds. Returns whether it did.
static bool take_signal(int number, int patience, siginfo_t *information) {
    sigset_t only;
    sigemptyset(&only);
    sigaddset(&only, number);
    struct timespec limit = {patience / 1000, patience % 1000 * 1000000};
    return sigtimedwait(&only, information, &limit) == number;
}

// The command begins only at a byte from the keeper. The same socket takes the error back if it cannot begin.
static _Noreturn void become_command(char *const *arguments, int start, pid_t parent) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    char byte;
    if (getppid() != parent || read(start, &byte, 1) != 1) _exit(126);
    handle_passed_signals((struct sigaction){.sa_handler = SIG_DFL});
    signal(SIGPIPE, SIG_DFL);
    signal(SIGXFSZ, SIG_DFL);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    execvp(arguments[0], arguments);
    int error = errno;
    _exit(write(start, &error, sizeof error) < 0 ? 126 : 127);
}

// A signal does not tell whether it was sent to a process or to its group. So the witness stays in the group. The keeper
// sends it the number of each signal in a SIGRTMIN, and gets the number back: negated if the witness has had it too.
static _Noreturn void become_witness(pid_t parent) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    while (getppid() == parent) {
        siginfo_t question;
        if (!take_signal(SIGRTMIN, INT_MAX, &question) || question.si_pid != parent) continue;
        int number = question.si_int;
        sigqueue(parent, SIGRTMIN, (union sigval){.sival_int = take_signal(number, tick, NULL) ? -number : number});
    }
    _exit(0);
}

// If the keeper has had the signal too, the sender has picked processes, as pkill does, and perhaps not the command.
static void deliver_unless_received(int answer, pid_t command, pid_t witness) {
    bool was_for_group = !take_signal(abs(answer), 0, NULL) && answer < 0;
    if (!was_for_group || getpgid(command) != getpgid(witness)) kill(command, abs(answer));
}

static void shorten(toystore_keeper_deadlines *deadlines, int64_t terminate, int64_t kill) {
    *deadlines = (toystore_keeper_deadlines){MIN(deadlines->terminate, terminate), MIN(deadlines->kill, kill)};
}

// Returns once the keeper has no children. Orphans become its children, so it has no descendants then.
static toystore_keeper_result supervise(pid_t command, pid_t witness, int signals, toystore_keeper_deadlines deadlines) {
    toystore_keeper_result result = {0};
    bool is_running = true, has_terminated = false;
    struct pollfd sources[] = {{.fd = channel, .events = POLLIN}, {.fd = signals, .events = POLLIN}};
    while (true) {
        poll(sources, 2, tick);
        struct signalfd_siginfo event;
        while (read(signals, &event, sizeof event) > 0) {
            bool is_answer = event.ssi_code == SI_QUEUE && (pid_t)event.ssi_pid == witness;
            if (is_answer && is_running) deliver_unless_received(event.ssi_int, command, witness);
        }

        order next;
        ssize_t count;
        while ((count = recv(channel, &next, sizeof next, MSG_DONTWAIT)) > 0) {
            if (next.signal) {
                union sigval number = {.sival_int = (int)next.signal};
                bool is_asked = witness > 0 && sigqueue(witness, SIGRTMIN, number) == 0;
                if (is_running && !is_asked) kill(command, number.sival_int);
            } else if (is_running && !has_terminated) {
                deadlines = next.deadlines;
            } else {
                shorten(&deadlines, next.deadlines.terminate, next.deadlines.kill);
            }
        }
        if (count == 0) {  // the caller has died
            sources[0].fd = -1;
            shorten(&deadlines, 0, 0);
        }

        int64_t now = toystore_keeper_now();
        if (is_running && now >= deadlines.terminate) result.is_overdue = true;
        int status;
        pid_t child;
        while ((child = waitpid(-1, &status, WNOHANG)) > 0) {
            if (child == witness) witness = -1;
            if (!is_running || child != command) continue;
            if (witness > 0) kill(witness, SIGKILL);
            is_running = false;
            result.signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
            result.code = WIFEXITED(status) ? WEXITSTATUS(status) : 0;
            shorten(&deadlines, now + leftover_time, now + leftover_time + deadlines.kill - deadlines.terminate);
        }
        if (child < 0 || (leaves_leftovers && !is_running && !result.is_overdue)) return result;

        if (!is_running && now >= deadlines.terminate && !has_terminated) {
            toystore_name_descendants(result.leftovers, sizeof result.leftovers);
        }
        if (now >= deadlines.kill) {
            toystore_signal_descendants(SIGKILL);
        } else if (now >= deadlines.terminate && !has_terminated) {
            toystore_signal_descendants(SIGTERM);
            // A stopped process runs no handler.
            toystore_signal_descendants(SIGCONT);
        }
        has_terminated = now >= deadlines.terminate;
    }
}

static _Noreturn void become_keeper(char *const *arguments, toystore_keeper_deadlines deadlines) {
    toystore_close_new_descriptors(channel);
    // With a name of its own, it is not killed together with the caller.
    prctl(PR_SET_NAME, "lock-keeper");
    sigset_t children;
    sigemptyset(&children);
    sigaddset(&children, SIGCHLD);
    sigaddset(&children, SIGRTMIN);
    int start[2], signals = signalfd(-1, &children, SFD_CLOEXEC | SFD_NONBLOCK);
    pid_t self = getpid(), command = -1;
    if (signals >= 0 && prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 &&
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, start) == 0) {
        command = fork();
    }
    if (command < 0) report((toystore_keeper_result){.error = errno});
    if (command == 0) become_command(arguments, start[1], self);
    pid_t witness = fork();
    if (witness == 0) become_witness(self);
    // Whatever stops or kills the job must not reach the keeper, from before the command begins.
    setsid();
    if (toystore_keeper_now() >= deadlines.terminate) report((toystore_keeper_result){.is_overdue = true});
    if (write(start[0], "", 1) < 0) report((toystore_keeper_result){.error = errno});
    toystore_keeper_result result = supervise(command, witness, signals, deadlines);
    int error;
    if (recv(start[0], &error, sizeof error, MSG_DONTWAIT) > 0) result.error = error;
    report(result);
}

// -- In the caller --

static void give(order next) { send(channel, &next, sizeof next, MSG_NOSIGNAL | MSG_DONTWAIT); }

static void pass_on(int number) {
    int error = errno;
    give((order){.signal = number});
    errno = error;
}

int toystore_keeper_start(char *const *arguments, const char *variable, const char *value,
                          toystore_keeper_deadlines deadlines, bool leaves_running) {
    leaves_leftovers = leaves_running;
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0) return errno;
    channel = ends[0];
    // If the keeper is killed, its orphans come here.
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    signal(SIGCHLD, SIG_DFL);
    handle_passed_signals((struct sigaction){.sa_handler = pass_on, .sa_flags = SA_RESTART});
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    keeper = fork();
    if (keeper == 0) {
        close(ends[0]);
        channel = ends[1];
        if (setenv(variable, value, 1) < 0) report((toystore_keeper_result){.error = errno});
        become_keeper(arguments, deadlines);
    }
    int error = keeper < 0 ? errno : 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    close(ends[1]);
    return error;
}

void toystore_keeper_move(toystore_keeper_deadlines deadlines) { give((order){.deadlines = deadlines}); }

toystore_keeper_result toystore_keeper_wait(void) {
    while (waitpid(keeper, NULL, 0) < 0 && errno == EINTR) {}
    toystore_keeper_result result;
    ssize_t count;
    // If the keeper has left an order unread, one reset comes before its report.
    while ((count = recv(channel, &result, sizeof result, MSG_DONTWAIT)) < 0 && errno == ECONNRESET) {}
    if (count == sizeof result) return result;
    for (pid_t child = 0; child >= 0; poll(NULL, 0, tick)) {
        toystore_signal_descendants(SIGKILL);
        while ((child = waitpid(-1, NULL, WNOHANG)) > 0) {}
    }
    return (toystore_keeper_result){.signal = SIGKILL};
}

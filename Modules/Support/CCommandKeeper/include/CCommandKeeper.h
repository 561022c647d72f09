#ifndef TOYSTORE_CCOMMANDKEEPER_H
#define TOYSTORE_CCOMMANDKEEPER_H

// Runs one command under a keeper: a forked process that ends the command and its descendants at a deadline, or when
// this process dies. It does so even while this process is stopped. It is in C because Swift cannot run after a fork.
//
// The command stays in the process group of this process, so terminals and shells treat both as one job. A signal
// to that group reaches the command by itself, so only other signals are passed on.

#include <stdbool.h>
#include <stdint.h>

/// When the processes get SIGTERM and SIGKILL, by `toystore_keeper_now`.
typedef struct {
    int64_t terminate, kill;
} toystore_keeper_deadlines;

typedef struct {
    /// The errno with which the command could not be started, or 0.
    int error;
    /// The signal that has ended the command, or 0 and its exit code.
    int signal, code;
    /// Whether a deadline has passed before the command ended.
    bool is_overdue;
    /// The processes that the command has left behind, and that were ended, as in "sleep 71, tee 72". It may be cut.
    char leftovers[200];
} toystore_keeper_result;

/// Returns the milliseconds since the boot, including those in which the machine was suspended.
int64_t toystore_keeper_now(void);

/// Notes the descriptors that are open now: the command inherits only these. Returns false if /proc does not show this
/// process, because the keeper could not find descendants then.
bool toystore_keeper_prepare(void);

/// Starts the command with a further variable, and passes signals on to it from now on. Returns 0 or an errno.
/// With `leaves_running`, the descendants of a command that has ended before its deadline are left alone.
int toystore_keeper_start(char *const *arguments, const char *variable, const char *value, toystore_keeper_deadlines,
                          bool leaves_running);

/// Moves the deadlines. Once the first has passed or the command has ended, they can only become earlier.
void toystore_keeper_move(toystore_keeper_deadlines);

/// Blocks until the command and all of its descendants have ended, or are left running.
toystore_keeper_result toystore_keeper_wait(void);

#endif

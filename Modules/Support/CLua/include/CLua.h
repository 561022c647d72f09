// Lua 5.1 in a sandbox. The page of RedisScripts explains the design.
//
// Lua and the sandbox both leave functions by longjmp. No such jump passes through the caller's frames: the caller
// never uses Lua's API, and exchanges values as bytes.
#ifndef TOYSTORE_CLUA_H
#define TOYSTORE_CLUA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#pragma clang assume_nonnull begin

/// Loads the libraries. Returns NULL, or the Debian package of one that is needed and missing. Call it once, before all
/// other functions.
const char *_Nullable toystore_lua_load(void);

/// Writes the SHA-1 of some bytes as 40 hexadecimal digits and a zero.
void toystore_sha1(const void *_Nullable bytes, size_t count, char *digits);

/// A Lua state with its memory, for one thread at a time.
typedef struct toystore_lua toystore_lua;

/// The first byte of an encoded value. Numbers have the processor's byte order.
typedef enum __attribute__((enum_extensibility(closed))) : uint8_t {
    toystore_lua_tag_null,
    toystore_lua_tag_no,
    toystore_lua_tag_yes,
    /// A double follows.
    toystore_lua_tag_number,
    /// Its length follows in 4 bytes, then its bytes.
    toystore_lua_tag_string,
    /// Two counts of 4 bytes follow, then the elements from index 1 on, then the other keys, each with its value.
    toystore_lua_tag_table,
    /// A function, a coroutine or user data.
    toystore_lua_tag_other,
} toystore_lua_tag;

/// How a compilation, a script or a function of the host has ended.
typedef enum __attribute__((enum_extensibility(closed))) {
    /// The exchange has the result.
    toystore_lua_status_returned,
    /// The exchange has the error.
    toystore_lua_status_raised,
    /// The host has ended the script.
    toystore_lua_status_stopped,
    toystore_lua_status_time,
    toystore_lua_status_memory,
    toystore_lua_status_depth,
} toystore_lua_status;

/// What a compilation or a script may use.
typedef struct {
    /// The reading of CLOCK_THREAD_CPUTIME_ID at which it ends, in nanoseconds.
    int64_t deadline;
    /// The bytes that Lua may hold at once.
    size_t memory;
    /// The size of the exchange, in bytes. It has at most one value of Lua's for each 16 of them.
    size_t exchange;
    /// The size of either beyond which the host is asked for toystore_lua_await_memory first.
    size_t unshared;
} toystore_lua_budget;

typedef struct {
    toystore_lua_status status;
    /// The line at which a script has raised an error, or 0.
    int line;
} toystore_lua_outcome;

/// How deeply the tables of an exchanged value may nest.
static const int toystore_lua_nesting_limit = 64;

/// The function of the host that returns once the script may use its whole budget. It leaves the exchange alone.
static const int toystore_lua_await_memory = -1;

/// A function of the host. The exchange has its arguments as a table.
typedef toystore_lua_status (*toystore_lua_host)(toystore_lua *sandbox, void *context, int function);

/// Creates a state, or returns NULL for lack of memory or if the prelude fails.
///
/// The prelude arranges the globals. Its argument turns a number into that function of the host. It returns a function
/// that gets the compiled script and its input, and runs it.
toystore_lua *_Nullable toystore_lua_create(const char *prelude, toystore_lua_host host);

void toystore_lua_destroy(toystore_lua *sandbox);

/// Returns the bytes that were last exchanged, and sets their number.
const void *toystore_lua_exchanged(const toystore_lua *sandbox, size_t *count);

/// Replaces the exchanged bytes. Returns false for lack of memory. Without any, a large exchange is freed.
bool toystore_lua_exchange(toystore_lua *sandbox, const void *_Nullable bytes, size_t count);

/// Raises two limits of the running script's budget. Call it from a function of the host.
void toystore_lua_allow(toystore_lua *sandbox, size_t memory, size_t exchange);

/// Compiles text, never bytecode. The result is bytecode, which is not encoded as a value.
toystore_lua_outcome toystore_lua_compile(
    toystore_lua *sandbox, const void *_Nullable source, size_t count, toystore_lua_budget budget);

/// Runs bytecode of toystore_lua_compile, in the state that the prelude has left. The exchange has the input.
toystore_lua_outcome toystore_lua_run(
    toystore_lua *sandbox, const void *_Nullable bytecode, size_t count, toystore_lua_budget budget, void *context);

#pragma clang assume_nonnull end

#endif

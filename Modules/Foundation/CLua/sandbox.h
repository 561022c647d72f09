// What the files of the sandbox share.
#pragma once
#include <setjmp.h>

#include "CLua.h"
#include "library.h"

/// What the current compilation or script has used, and how to end it.
struct meter {
    jmp_buf exit;
    toystore_lua_budget budget;
    /// The thread's processor time at the beginning.
    int64_t began;
    /// The monotonic time before which the budget cannot be used up.
    int64_t safe_until;
    /// The size of the largest block so far. One instruction can take time in proportion to it.
    size_t largest_block;
    /// How many bytes can have been processed since the clock was read.
    size_t unclocked_bytes;
    /// Whether the running function holds memory of malloc's, which a jump out of it would leak.
    bool must_finish;
    /// The address of the first frame on the C stack.
    uintptr_t stack;
};

struct toystore_lua {
    lua_State *state;
    /// All of the state is in the first `used` bytes of `heap`.
    char *heap;
    size_t used;
    /// A copy of the heap as the prelude has left it.
    char *pristine;
    size_t pristine_size;
    char *exchange;
    size_t exchanged;
    toystore_lua_host host;
    void *context;
    struct meter meter;
    toystore_lua_outcome outcome;
};

static inline toystore_lua *sandbox_of(lua_State *L) {
    void *sandbox;
    lua.getallocf(L, &sandbox);
    return sandbox;
}

/// Ends the script at once. The jump passes over every pcall and coroutine, and leaves the state unusable.
static inline _Noreturn void end_script(toystore_lua *sandbox, toystore_lua_status status) {
    sandbox->outcome.status = status;
    longjmp(sandbox->meter.exit, 1);
}

/// Counts work as this many instructions, before it is done.
static inline void charge(toystore_lua *sandbox, int64_t instructions) {
    if (instructions > 0) sandbox->meter.budget.instructions -= instructions;
    if (sandbox->meter.budget.instructions < 0) end_script(sandbox, toystore_lua_status_instructions);
}

/// Raises an error with the position of the caller. Its text is on the stack.
static inline int raise_text(lua_State *L) {
    lua.where(L, 1);
    lua.insert(L, -2);
    lua.concat(L, 2);
    return lua.error(L);
}

// sandbox.c

/// Notes a step whose time depends on the size of a string or a table, and ends the script if its time is up.
void toystore_lua_note_step(toystore_lua *sandbox);

// exchange.c

/// Adds bytes to the exchange.
void toystore_lua_append(toystore_lua *sandbox, const void *bytes, size_t count);
/// Replaces the exchange by the value at a positive index of the stack.
void toystore_lua_export(lua_State *L, int index);
/// Replaces the exchange by a table of all values on the stack.
void toystore_lua_export_arguments(lua_State *L);
/// Pushes the value in the exchange.
void toystore_lua_import(lua_State *L);

// guards.c

/// Puts a guard before each library function that needs one.
void toystore_lua_install_guards(lua_State *L);

// patterns.c

/// Charges for the search of a pattern from an offset on, up to the end of the first `matches` matches.
void toystore_lua_charge_search(
    toystore_lua *sandbox, const char *subject, size_t length, size_t offset, const char *pattern, bool is_anchored,
    int matches, size_t steps_per_match);

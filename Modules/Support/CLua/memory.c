// Lua's allocator.
//
// The state that the prelude has left, and all that a small script allocates, lie in one block, the arena. There an
// allocation advances a pointer, and nothing is freed. Further blocks come from malloc, and are on a list, so that they
// can be freed without Lua, whose state is abandoned at a limit.
#include <stdlib.h>
#include <string.h>

#include "sandbox.h"

/// What precedes a block of malloc's.
struct block {
    struct block *previous, *next;
};

enum {
    /// The size of a block's header, and about what malloc adds.
    block_overhead = 32,
    /// A script that allocates less never runs the collector.
    first_collection = 2 << 20,
};

static void release(struct heap *heap, void *bytes, size_t size) {
    if (!bytes || is_in_arena(heap, bytes)) return;
    struct block *block = (struct block *)bytes - 1;
    *(block->previous ? &block->previous->next : &heap->blocks) = block->next;
    if (block->next) block->next->previous = block->previous;
    heap->held -= size + block_overhead;
    free(block);
}

static void *obtain(toystore_lua *sandbox, size_t size) {
    struct heap *heap = &sandbox->heap;
    if (size <= arena_size - heap->used) {
        char *bytes = heap->arena + heap->used;
        heap->used += (size + 7) & ~(size_t)7;
        return bytes;
    }
    if (!sandbox->meter.must_finish && size > memory_left(sandbox)) end_script(sandbox, toystore_lua_status_memory);
    await_memory(sandbox, heap->held + size);
    struct block *block = malloc(sizeof *block + size);
    if (!block) end_script(sandbox, toystore_lua_status_memory);
    *block = (struct block){.next = heap->blocks};
    if (block->next) block->next->previous = block;
    heap->blocks = block;
    heap->held += size + block_overhead;
    return block + 1;
}

void *toystore_lua_allocate(void *context, void *bytes, size_t size, size_t new_size) {
    toystore_lua *sandbox = context;
    if (new_size && new_size <= size && is_in_arena(&sandbox->heap, bytes)) return bytes;
    if (sandbox->meter.json && new_size > size) toystore_lua_watch_decoding(sandbox, new_size);
    void *new_bytes = new_size ? obtain(sandbox, new_size) : NULL;
    if (size && new_size) memcpy(new_bytes, bytes, size < new_size ? size : new_size);
    release(&sandbox->heap, bytes, size);
    return new_bytes;
}

// Lua's own pace knows nothing of the limit. And the collector stays away from the parser and from library functions.
void toystore_lua_collect(lua_State *L) {
    toystore_lua *sandbox = sandbox_of(L);
    struct heap *heap = &sandbox->heap;
    lua.gc(L, LUA_GCCOLLECT, 0);
    lua.gc(L, LUA_GCSTOP, 0);
    size_t growth = heap->held + first_collection, room = memory_left(sandbox) / 2;
    heap->next_collection = heap->held + (growth < room ? growth : room);
}

void toystore_lua_reserve(lua_State *L, size_t size) {
    toystore_lua *sandbox = sandbox_of(L);
    if (size > memory_left(sandbox)) toystore_lua_collect(L);
    if (size > memory_left(sandbox)) end_script(sandbox, toystore_lua_status_memory);
}

void toystore_lua_allow(toystore_lua *sandbox, size_t memory, size_t exchange) {
    sandbox->meter.budget.memory = memory;
    sandbox->meter.budget.exchange = exchange;
}

void toystore_lua_free_blocks(struct heap *heap) {
    for (struct block *block; (block = heap->blocks); free(block)) heap->blocks = block->next;
    heap->held = 0;
    heap->next_collection = first_collection;
}

// The system's zlib (zlib1g-dev). deflateInit2 and inflateInit2 are macros, which Swift cannot import.
#pragma once
#include <stdint.h>
#include <zlib.h>

static inline int toystore_deflate_init_raw(z_stream *stream, int level) {
    return deflateInit2(stream, level, Z_DEFLATED, -MAX_WBITS, 8, Z_DEFAULT_STRATEGY);
}

static inline int toystore_inflate_init_raw(z_stream *stream) {
    return inflateInit2(stream, -MAX_WBITS);
}

#ifdef __x86_64__
typedef long long toystore_lane __attribute__((vector_size(16), aligned(1), may_alias));

// Reduces at least 64 bytes to the last 64 with carry-less multiplication, which keeps their CRC, and leaves these and
// the rest to zlib (Gopal et al., "Fast CRC Computation for Generic Polynomials Using PCLMULQDQ Instruction", 2009).
__attribute__((target("pclmul"))) static inline uint32_t toystore_fold_crc32(const Bytef *bytes, size_t count) {
    // x^544 and x^480 modulo the polynomial, with their bits reversed.
    const toystore_lane factors = {0x154442bd4, 0x1c6e41596};
    const toystore_lane *input = (const toystore_lane *)bytes;
    toystore_lane lanes[4] = {input[0] ^ (toystore_lane){0xffffffff, 0}, input[1], input[2], input[3]};
    for (input += 4, count -= 64; count >= 64; input += 4, count -= 64) {
        for (int index = 0; index < 4; index++) {
            lanes[index] = __builtin_ia32_pclmulqdq128(lanes[index], factors, 0x00)
                ^ __builtin_ia32_pclmulqdq128(lanes[index], factors, 0x11) ^ input[index];
        }
    }
    // The first lane has the initial value already. zlib inverts its argument, so this one stands for none.
    return (uint32_t)crc32_z(crc32_z(0xffffffff, (const Bytef *)lanes, 64), (const Bytef *)input, count);
}
#endif

// Returns the same as zlib's crc32, which does not use the instructions that x86 has for this.
static inline uint32_t toystore_crc32(const Bytef *bytes, size_t count) {
#ifdef __x86_64__
    if (count >= 128 && __builtin_cpu_supports("pclmul")) return toystore_fold_crc32(bytes, count);
#endif
    return (uint32_t)crc32_z(0, bytes, count);
}

#ifndef CVECTORS_KERNELS_H
#define CVECTORS_KERNELS_H

#include "CVectors.h"

// The rotation's fixed signs and order; it is done twice.
typedef struct cvectors_rotation {
  int32_t signs[2][CVECTORS_NUMBERS];
  uint16_t order[2][CVECTORS_NUMBERS];
} cvectors_rotation;

extern cvectors_rotation cvectors_turns;

// Signs, a Walsh-Hadamard transform of each third, another order: additions only, in 32 bits.
// Each kernel compiles it for its own instructions.
static inline __attribute__((always_inline)) void cvectors_rotate_here(const int8_t *vector,
                                                                       int32_t *rotated) {
  int32_t numbers[CVECTORS_NUMBERS];
  for (int i = 0; i < CVECTORS_NUMBERS; i++) rotated[i] = vector[i];
  for (int turn = 0; turn < 2; turn++) {
    for (int i = 0; i < CVECTORS_NUMBERS; i++)
      numbers[i] = rotated[i] * cvectors_turns.signs[turn][i];
    for (int half = 64; half > 0; half /= 2)
      for (int start = 0; start < CVECTORS_NUMBERS; start += 2 * half)
        for (int i = start; i < start + half; i++) {
          int32_t first = numbers[i], second = numbers[i + half];
          numbers[i] = first + second;
          numbers[i + half] = first - second;
        }
    for (int i = 0; i < CVECTORS_NUMBERS; i++)
      rotated[i] = numbers[cvectors_turns.order[turn][i]];
  }
}

// The sixteen patterns of four signs: a set bit adds its number, another one takes it away. Sums
// from `-span` to `span` are worth 0 to 15, those beyond no more and no less.
static inline __attribute__((always_inline)) void cvectors_weigh_here(const int32_t *numbers,
                                                                      int32_t span, int32_t inverse,
                                                                      uint8_t *table) {
  int32_t sums[16];
  sums[0] = -numbers[0] - numbers[1] - numbers[2] - numbers[3];
  for (int bit = 0; bit < 4; bit++)
    for (int i = 0; i < 1 << bit; i++) sums[i + (1 << bit)] = sums[i] + 2 * numbers[bit];
  for (int i = 0; i < 16; i++) {
    int32_t sum = sums[i] < -span ? -span : sums[i] > span ? span : sums[i];
    table[i] = (uint8_t)(((sum + span) * inverse + (1 << 19)) >> 20);
  }
}

static inline __attribute__((always_inline)) void cvectors_table_here(const int8_t *question,
                                                                      uint8_t *table) {
  int32_t rotated[CVECTORS_NUMBERS];
  cvectors_rotate_here(question, rotated);
  int32_t total = 0;
  for (int i = 0; i < CVECTORS_NUMBERS; i++) total += rotated[i] < 0 ? -rotated[i] : rotated[i];
  // Four numbers of twice the mean size span the table. With 12 bits all fits 32.
  int32_t span = total / (CVECTORS_NUMBERS / 8) + 1;
  int shift = 0;
  while (span >> shift >= 4096) shift++;
  for (int i = 0; i < CVECTORS_NUMBERS; i++) rotated[i] >>= shift;
  span >>= shift;
  for (int i = 0; i < CVECTORS_NUMBERS / 4; i++)
    cvectors_weigh_here(rotated + i * 4, span, (15 << 20) / (2 * span), table + i * 16);
}

// The worths of some bytes of one block's sketches; all of them without an `order`.
typedef uint64_t cvectors_block_scan(const uint8_t *block, size_t stride, const uint8_t *table,
                                     const uint8_t *order, int length, int32_t least,
                                     uint16_t *worths);

// The loop around a kernel for one block. It is inlined, so that a head's table stays in registers.
static inline __attribute__((always_inline)) void
cvectors_scan_here(cvectors_block_scan scan, const uint8_t *columns, const uint8_t *next,
                   size_t stride, size_t count, const uint8_t *restrict table,
                   const uint8_t *restrict head, int32_t least, uint16_t *restrict worths,
                   uint64_t *restrict bits) {
  // A column is too short for the hardware prefetcher.
  for (size_t i = 0, first = 0; !head && i < count; i++, first += CVECTORS_BLOCK_VECTORS) {
    for (int line = 0; line < CVECTORS_SKETCH_BYTES; line++)
      __builtin_prefetch(next + first * CVECTORS_SKETCH_BYTES + line * CVECTORS_BLOCK_VECTORS);
    bits[i] =
        scan(columns + first, stride, table, NULL, CVECTORS_SKETCH_BYTES, least, worths + first);
  }
  for (size_t i = 0, first = 0; head && i < count; i++, first += CVECTORS_BLOCK_VECTORS) {
    for (int byte = 0; byte < CVECTORS_HEAD_BYTES; byte++)
      __builtin_prefetch(next + head[byte] * stride + first);
    bits[i] =
        scan(columns + first, stride, table, head, CVECTORS_HEAD_BYTES, least, worths + first);
  }
}

// Defines the kernel `name` for many blocks by the one for a block.
#define CVECTORS_SCAN(name, scan)                                                                  \
  static void name(const uint8_t *columns, const uint8_t *next, size_t stride, size_t count,       \
                   const uint8_t *table, const uint8_t *head, int32_t least, uint16_t *worths,     \
                   uint64_t *bits) {                                                               \
    cvectors_scan_here(scan, columns, next, stride, count, table, head, least, worths, bits);      \
  }
#define CVECTORS_REACHING(name, reaching)                                                          \
  static void name(const uint16_t *worths, size_t count, int32_t least, uint64_t *bits) {          \
    for (size_t i = 0; i < count; i++) bits[i] = reaching(worths + i * 64, least);                 \
  }
#define CVECTORS_INLINE static inline __attribute__((always_inline))

extern const cvectors_kernels cvectors_plain;
#if defined(__x86_64__)
extern const cvectors_kernels cvectors_avx2;
extern const cvectors_kernels cvectors_avx512;
#elif defined(__aarch64__)
extern const cvectors_kernels cvectors_neon;
#endif

#endif

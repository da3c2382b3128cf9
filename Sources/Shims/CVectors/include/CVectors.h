// Kernels over vectors of 384 numbers of 8 bits, -127 to 127, and over their sketches. All is
// integer arithmetic: every processor comes to the same numbers, whichever kernels it has.
// Products take the first `numbers` of them, a multiple of 32; where the rest is zero, that is all.
//
// A sketch is the signs of a vector after a fixed rotation: 384 bits. Sketches are kept by column:
// the first byte of each, then the second of each, so that a scan of some bytes reads memory
// sequentially. A column has `stride` bytes, a multiple of 64. A block is 64 consecutive sketches.
#ifndef CVECTORS_H
#define CVECTORS_H

#include <stddef.h>
#include <stdint.h>

enum {
  CVECTORS_NUMBERS = 384,
  CVECTORS_SKETCH_BYTES = 48,
  // The head of a sketch is the bytes that matter most to a question. It is often enough to tell
  // the nearest vectors from all others.
  CVECTORS_HEAD_BYTES = 8,
  CVECTORS_BLOCK_VECTORS = 64,
  CVECTORS_SCAN_MAX = 1024,
  // For each four signs what their sixteen patterns are worth, 0 to 15.
  CVECTORS_TABLE_BYTES = 1536,
  // The greatest worth of a sketch: 96 patterns of 15.
  CVECTORS_WORTH_MAX = 1440,
};

// What differs from processor to processor. Columns start at multiples of 64 bytes.
typedef struct cvectors_kernels {
  const char *name;
  void (*rotate)(const int8_t *vector, int32_t *rotated);
  void (*table)(const int8_t *question, uint8_t *table);
  int32_t (*product)(const int8_t *first, const int8_t *second, size_t numbers);
  // Writes the worths of the 64 sketches of each of `count` blocks, and for each block a bit for
  // each that reaches `least`. With a `head` only those bytes count. The same columns at `next`
  // are prefetched.
  void (*scan)(const uint8_t *columns, const uint8_t *next, size_t stride, size_t count,
               const uint8_t *table, const uint8_t *head, int32_t least, uint16_t *worths,
               uint64_t *bits);
  // For each of `count` times 64 worths, a bit for each that reaches `least`.
  void (*reaching)(const uint16_t *worths, size_t count, int32_t least, uint64_t *bits);
} cvectors_kernels;

// The kernels at a place, the plainest first; NULL where this processor has no more.
const cvectors_kernels *cvectors_kernels_at(size_t place);
// Those that all functions below use: the last ones. Chosen when the program starts.
const cvectors_kernels *cvectors_chosen(void);

// Writes a vector's sketch; `to` is its place in the first column.
void cvectors_sketch(const int8_t *vector, uint8_t *to, size_t stride);
// Copies a sketch between columns of the same stride.
void cvectors_move(const uint8_t *from, uint8_t *to, size_t stride);
// What patterns of signs are worth to a question: `table` has CVECTORS_TABLE_BYTES.
void cvectors_table(const int8_t *question, uint8_t *table);

// Writes the numbers of the CVECTORS_HEAD_BYTES of a question's head.
void cvectors_head(const uint8_t *table, uint8_t *head);

int32_t cvectors_product(const int8_t *first, const int8_t *second, size_t numbers);
// The products with many vectors, each of which is fetched while others are multiplied.
void cvectors_products(const int8_t *question, const int8_t *const *vectors, size_t count,
                       size_t numbers, int32_t *products);

// The greatest worth that at least `wanted` sketches reach, and how many do.
typedef struct cvectors_level {
  int32_t wanted;
  int32_t worth;
  int32_t reaching;
} cvectors_level;

// Which sketches are worth a closer look: all that are worth at most `slack` less than the `best`,
// at least the `few` and not more than the `many`, but for those that are worth as much. It does
// not matter in which order they are scanned.
typedef struct cvectors_shortlist {
  cvectors_level best;
  cvectors_level few;
  int32_t many;
  int32_t slack;
  // How many have each worth: CVECTORS_WORTH_MAX + 1 zeros at first.
  uint32_t *counts;
} cvectors_shortlist;

// Writes the worths of `count` sketches, up to CVECTORS_SCAN_MAX, and of what follows them in their
// last block. `allowed` has a bit for each that counts; NULL: all do. See the kernel for the rest.
void cvectors_scan(const uint8_t *columns, const uint8_t *next, size_t stride, size_t count,
                   const uint64_t *allowed, const uint8_t *table, const uint8_t *head,
                   uint16_t *worths, cvectors_shortlist *shortlist);
// Writes the places of the worths that reach `least`, and returns how many there are. It stops once
// there are more than `limit`.
size_t cvectors_collect(const uint16_t *worths, size_t count, const uint64_t *allowed,
                        int32_t least, size_t limit, uint32_t *places);
// Writes the places on the list, when all are scanned, and returns how many there are. `places` has
// room for all.
size_t cvectors_pick(const uint16_t *worths, size_t count, const uint64_t *allowed,
                     cvectors_shortlist *shortlist, uint32_t *places);

#endif

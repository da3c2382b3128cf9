#include "kernels.h"

#include <string.h>

cvectors_rotation cvectors_turns;

static const cvectors_kernels *available[3] = {&cvectors_plain};
static const cvectors_kernels *chosen = &cvectors_plain;

// SplitMix64 of a number (Steele, Lea and Flood 2014).
static uint64_t mixed(uint64_t number) {
  number += 0x9e3779b97f4a7c15;
  number = (number ^ (number >> 30)) * 0xbf58476d1ce4e5b9;
  number = (number ^ (number >> 27)) * 0x94d049bb133111eb;
  return number ^ (number >> 31);
}

// The rotation decides which vectors are looked at: nodes with another one find others.
__attribute__((constructor)) static void prepare(void) {
  for (int turn = 0; turn < 2; turn++) {
    uint16_t *order = cvectors_turns.order[turn];
    for (int i = 0; i < CVECTORS_NUMBERS; i++) {
      cvectors_turns.signs[turn][i] = mixed(1000 * turn + i) & 1 ? 1 : -1;
      order[i] = (uint16_t)i;
    }
    for (int i = CVECTORS_NUMBERS - 1; i > 0; i--) {
      int other = (int)(mixed(5000 + 1000 * turn + i) % (uint64_t)(i + 1));
      uint16_t moved = order[i];
      order[i] = order[other];
      order[other] = moved;
    }
  }
#if defined(__x86_64__)
  __builtin_cpu_init();
  if (__builtin_cpu_supports("avx2")) {
    chosen = available[1] = &cvectors_avx2;
    if (__builtin_cpu_supports("avx512bw")) chosen = available[2] = &cvectors_avx512;
  }
#elif defined(__aarch64__)
  // All processors of this kind have it.
  chosen = available[1] = &cvectors_neon;
#endif
}

const cvectors_kernels *cvectors_kernels_at(size_t place) {
  return place < sizeof available / sizeof available[0] ? available[place] : NULL;
}

const cvectors_kernels *cvectors_chosen(void) { return chosen; }

void cvectors_sketch(const int8_t *vector, uint8_t *to, size_t stride) {
  int32_t rotated[CVECTORS_NUMBERS];
  chosen->rotate(vector, rotated);
  for (int i = 0; i < CVECTORS_SKETCH_BYTES; i++) {
    int signs = 0;
    for (int bit = 0; bit < 8; bit++) signs |= (rotated[i * 8 + bit] > 0) << bit;
    to[i * stride] = (uint8_t)signs;
  }
}

void cvectors_move(const uint8_t *from, uint8_t *to, size_t stride) {
  for (int i = 0; i < CVECTORS_SKETCH_BYTES; i++) to[i * stride] = from[i * stride];
}

void cvectors_table(const int8_t *question, uint8_t *table) { chosen->table(question, table); }

void cvectors_head(const uint8_t *table, uint8_t *head) {
  // A byte's weight is the variance of its patterns' worths; its index breaks ties.
  int weights[CVECTORS_SKETCH_BYTES];
  for (int byte = 0; byte < CVECTORS_SKETCH_BYTES; byte++) {
    int sum = 0;
    for (int i = byte * 32; i < byte * 32 + 32; i++)
      sum += (2 * table[i] - 15) * (2 * table[i] - 15);
    weights[byte] = sum * CVECTORS_SKETCH_BYTES - byte;
  }
  for (int byte = 0; byte < CVECTORS_SKETCH_BYTES; byte++) {
    int heavier = 0;
    for (int other = 0; other < CVECTORS_SKETCH_BYTES; other++)
      heavier += weights[other] > weights[byte];
    if (heavier < CVECTORS_HEAD_BYTES) *head++ = (uint8_t)byte;
  }
}

int32_t cvectors_product(const int8_t *first, const int8_t *second, size_t numbers) {
  return chosen->product(first, second, numbers);
}

static void fetch(const int8_t *vector, size_t numbers) {
  for (size_t i = 0; i < numbers; i += 64) __builtin_prefetch(vector + i);
}

void cvectors_products(const int8_t *question, const int8_t *const *vectors, size_t count,
                       size_t numbers, int32_t *products) {
  const size_t ahead = 8;
  for (size_t i = 0; i < count && i < ahead; i++) fetch(vectors[i], numbers);
  for (size_t i = 0; i < count; i++) {
    if (i + ahead < count) fetch(vectors[i + ahead], numbers);
    products[i] = chosen->product(question, vectors[i], numbers);
  }
}

static void raise(cvectors_level *level, const uint32_t *counts, int32_t worth) {
  if (worth < level->worth) return;
  level->reaching++;
  while (level->reaching - (int32_t)counts[level->worth] >= level->wanted)
    level->reaching -= (int32_t)counts[level->worth++];
}

// The bits of a block's sketches that exist and count.
static uint64_t counting(size_t place, size_t count, const uint64_t *allowed) {
  uint64_t existing = count - place < 64 ? ((uint64_t)1 << (count - place)) - 1 : ~(uint64_t)0;
  return allowed ? existing & allowed[place / 64] : existing;
}

static void note(uint64_t reaching, const uint16_t *worths, cvectors_shortlist *shortlist) {
  for (; reaching; reaching &= reaching - 1) {
    int32_t worth = worths[__builtin_ctzll(reaching)];
    // What is worth less than the few is worth less than the best.
    if (worth < shortlist->few.worth) continue;
    shortlist->counts[worth]++;
    raise(&shortlist->few, shortlist->counts, worth);
    raise(&shortlist->best, shortlist->counts, worth);
  }
}

void cvectors_scan(const uint8_t *columns, const uint8_t *next, size_t stride, size_t count,
                   const uint64_t *allowed, const uint8_t *table, const uint8_t *head,
                   uint16_t *worths, cvectors_shortlist *shortlist) {
  uint64_t bits[CVECTORS_SCAN_MAX / 64];
  chosen->scan(columns, next, stride, (count + 63) / 64, table, head, shortlist->few.worth, worths,
               bits);
  for (size_t place = 0; place < count; place += 64)
    if (bits[place / 64])
      note(bits[place / 64] & counting(place, count, allowed), worths + place, shortlist);
}

size_t cvectors_collect(const uint16_t *worths, size_t count, const uint64_t *allowed,
                        int32_t least, size_t limit, uint32_t *places) {
  size_t found = 0;
  for (size_t first = 0; first < count && found <= limit; first += CVECTORS_SCAN_MAX) {
    uint64_t bits[CVECTORS_SCAN_MAX / 64];
    size_t end = count - first < CVECTORS_SCAN_MAX ? count : first + CVECTORS_SCAN_MAX;
    chosen->reaching(worths + first, (end - first + 63) / 64, least, bits);
    for (size_t place = first; place < end; place += 64) {
      uint64_t reaching = bits[(place - first) / 64] & counting(place, count, allowed);
      for (; reaching; reaching &= reaching - 1)
        places[found++] = (uint32_t)(place + (size_t)__builtin_ctzll(reaching));
    }
  }
  return found;
}

size_t cvectors_pick(const uint16_t *worths, size_t count, const uint64_t *allowed,
                     cvectors_shortlist *shortlist, uint32_t *places) {
  int32_t least = shortlist->best.worth - shortlist->slack;
  if (least > shortlist->few.worth) least = shortlist->few.worth;
  size_t found = cvectors_collect(worths, count, allowed, least, count, places);
  if (found <= (size_t)shortlist->many) return found;
  memset(shortlist->counts, 0, (CVECTORS_WORTH_MAX + 1) * sizeof *shortlist->counts);
  for (size_t i = 0; i < found; i++) shortlist->counts[worths[places[i]]]++;
  int32_t better = 0;
  for (least = CVECTORS_WORTH_MAX + 1; better < shortlist->many;)
    better += (int32_t)shortlist->counts[--least];
  size_t kept = 0;
  for (size_t i = 0; i < found; i++)
    if (worths[places[i]] >= least) places[kept++] = places[i];
  return kept;
}

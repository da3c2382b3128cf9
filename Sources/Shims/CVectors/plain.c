#include "kernels.h"

static void rotate(const int8_t *vector, int32_t *rotated) {
  cvectors_rotate_here(vector, rotated);
}

static void table(const int8_t *question, uint8_t *table) {
  cvectors_table_here(question, table);
}

static int32_t product(const int8_t *first, const int8_t *second, size_t numbers) {
  int32_t sum = 0;
  for (size_t i = 0; i < numbers; i++) sum += first[i] * second[i];
  return sum;
}

static uint64_t reaching(const uint16_t *worths, int32_t least) {
  uint64_t bits = 0;
  for (int i = 0; i < CVECTORS_BLOCK_VECTORS; i++) bits |= (uint64_t)(worths[i] >= least) << i;
  return bits;
}

CVECTORS_INLINE uint64_t scan(const uint8_t *block, size_t stride, const uint8_t *table,
                              const uint8_t *order, int length, int32_t least,
                              uint16_t *worths) {
  for (int i = 0; i < CVECTORS_BLOCK_VECTORS; i++) worths[i] = 0;
  for (int place = 0; place < length; place++) {
    int byte = order ? order[place] : place;
    const uint8_t *bytes = block + byte * stride;
    const uint8_t *low = table + byte * 32, *high = low + 16;
    for (int i = 0; i < CVECTORS_BLOCK_VECTORS; i++)
      worths[i] += low[bytes[i] & 15] + high[bytes[i] >> 4];
  }
  return reaching(worths, least);
}

CVECTORS_SCAN(scan_all, scan)
CVECTORS_REACHING(reaching_all, reaching)

const cvectors_kernels cvectors_plain = {"plain", rotate, table, product, scan_all, reaching_all};

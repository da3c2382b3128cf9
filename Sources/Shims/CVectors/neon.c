#include "kernels.h"

#if defined(__aarch64__)

#include <arm_neon.h>

static void rotate(const int8_t *vector, int32_t *rotated) {
  cvectors_rotate_here(vector, rotated);
}

static void table(const int8_t *question, uint8_t *table) {
  cvectors_table_here(question, table);
}

static int32_t product(const int8_t *first, const int8_t *second, size_t numbers) {
  int32x4_t sum = vdupq_n_s32(0);
  for (size_t i = 0; i < numbers; i += 16) {
    int8x16_t a = vld1q_s8(first + i), b = vld1q_s8(second + i);
    // A product of up to 127 * 127 fits 16 bits.
    sum = vpadalq_s16(sum, vmull_s8(vget_low_s8(a), vget_low_s8(b)));
    sum = vpadalq_s16(sum, vmull_high_s8(a, b));
  }
  return vaddvq_s32(sum);
}

static uint64_t reaching(const uint16_t *worths, int32_t least) {
  static const uint8_t weights[8] = {1, 2, 4, 8, 16, 32, 64, 128};
  const uint8x8_t bits = vld1_u8(weights);
  const uint16x8_t limit = vdupq_n_u16((uint16_t)(least < 0 ? 0 : least));
  uint64_t result = 0;
  for (int i = 0; i < CVECTORS_BLOCK_VECTORS; i += 8) {
    uint8x8_t above = vmovn_u16(vcgeq_u16(vld1q_u16(worths + i), limit));
    result |= (uint64_t)vaddv_u8(vand_u8(above, bits)) << i;
  }
  return result;
}

CVECTORS_INLINE uint64_t scan(const uint8_t *block, size_t stride, const uint8_t *table,
                              const uint8_t *order, int length, int32_t least,
                              uint16_t *worths) {
  const uint8x16_t mask = vdupq_n_u8(15);
  for (int start = 0; start < CVECTORS_BLOCK_VECTORS; start += 16) {
    uint16x8_t low = vdupq_n_u16(0), high = low;
    for (int place = 0; place < length; place += 8) {
      // Eight bytes are worth at most 240, which a byte holds.
      uint8x16_t sum = vdupq_n_u8(0);
      for (int step = place; step < place + 8; step++) {
        int i = order ? order[step] : step;
        uint8x16_t signs = vld1q_u8(block + i * stride + start);
        sum = vaddq_u8(sum, vqtbl1q_u8(vld1q_u8(table + i * 32), vandq_u8(signs, mask)));
        sum = vaddq_u8(sum, vqtbl1q_u8(vld1q_u8(table + i * 32 + 16), vshrq_n_u8(signs, 4)));
      }
      low = vaddw_u8(low, vget_low_u8(sum));
      high = vaddw_high_u8(high, sum);
    }
    vst1q_u16(worths + start, low);
    vst1q_u16(worths + start + 8, high);
  }
  return reaching(worths, least);
}

CVECTORS_SCAN(scan_all, scan)
CVECTORS_REACHING(reaching_all, reaching)

const cvectors_kernels cvectors_neon = {"NEON", rotate, table, product, scan_all, reaching_all};

#endif

#include "kernels.h"

#if defined(__x86_64__)

#include <immintrin.h>

#define AVX2 __attribute__((target("avx2")))
#define AVX512 __attribute__((target("avx512f,avx512bw")))

AVX2 static void rotate(const int8_t *vector, int32_t *rotated) {
  cvectors_rotate_here(vector, rotated);
}

AVX2 static void table(const int8_t *question, uint8_t *table) {
  cvectors_table_here(question, table);
}

AVX2 static int32_t product(const int8_t *first, const int8_t *second, size_t numbers) {
  const __m256i ones = _mm256_set1_epi16(1);
  __m256i sum = _mm256_setzero_si256();
  for (size_t i = 0; i < numbers; i += 32) {
    __m256i a = _mm256_loadu_si256((const __m256i *)(first + i));
    __m256i b = _mm256_loadu_si256((const __m256i *)(second + i));
    // Two products of up to 127 * 127 fit 16 bits.
    __m256i pairs = _mm256_maddubs_epi16(_mm256_abs_epi8(a), _mm256_sign_epi8(b, a));
    sum = _mm256_add_epi32(sum, _mm256_madd_epi16(pairs, ones));
  }
  __m128i half = _mm_add_epi32(_mm256_castsi256_si128(sum), _mm256_extracti128_si256(sum, 1));
  half = _mm_add_epi32(half, _mm_shuffle_epi32(half, 0x4e));
  half = _mm_add_epi32(half, _mm_shuffle_epi32(half, 0xb1));
  return _mm_cvtsi128_si32(half);
}

// What 32 bytes of signs are worth: two patterns each, at most 30.
AVX2 static inline __m256i worth32(__m256i signs, const uint8_t *table) {
  const __m256i mask = _mm256_set1_epi8(15);
  __m256i low = _mm256_broadcastsi128_si256(_mm_loadu_si128((const __m128i *)table));
  __m256i high = _mm256_broadcastsi128_si256(_mm_loadu_si128((const __m128i *)(table + 16)));
  low = _mm256_shuffle_epi8(low, _mm256_and_si256(signs, mask));
  high = _mm256_shuffle_epi8(high, _mm256_and_si256(_mm256_srli_epi16(signs, 4), mask));
  return _mm256_add_epi8(low, high);
}

AVX2 static inline uint32_t above(__m256i low, __m256i high, __m256i below) {
  __m256i above =
      _mm256_packs_epi16(_mm256_cmpgt_epi16(low, below), _mm256_cmpgt_epi16(high, below));
  return (uint32_t)_mm256_movemask_epi8(_mm256_permute4x64_epi64(above, 0xd8));
}

AVX2 static uint64_t reaching(const uint16_t *worths, int32_t least) {
  const __m256i *all = (const __m256i *)worths;
  __m256i below = _mm256_set1_epi16((int16_t)(least - 1));
  uint64_t first = above(_mm256_loadu_si256(all), _mm256_loadu_si256(all + 1), below);
  uint64_t second = above(_mm256_loadu_si256(all + 2), _mm256_loadu_si256(all + 3), below);
  return first | second << 32;
}

// Writes 32 worths in the order of the vectors, and tells which are greater than `below`.
AVX2 static inline uint32_t finish(__m256i even, __m256i odd, __m256i below, uint16_t *worths) {
  __m256i first = _mm256_unpacklo_epi16(even, odd), second = _mm256_unpackhi_epi16(even, odd);
  __m256i low = _mm256_permute2x128_si256(first, second, 0x20);
  __m256i high = _mm256_permute2x128_si256(first, second, 0x31);
  _mm256_storeu_si256((__m256i *)worths, low);
  _mm256_storeu_si256((__m256i *)(worths + 16), high);
  return above(low, high, below);
}

AVX2 CVECTORS_INLINE uint64_t scan(const uint8_t *block, size_t stride, const uint8_t *table,
                                   const uint8_t *order, int length, int32_t least,
                                   uint16_t *worths) {
  const __m256i bytes = _mm256_set1_epi16(255);
  __m256i even[2], odd[2];
  even[0] = even[1] = odd[0] = odd[1] = _mm256_setzero_si256();
  for (int place = 0; place < length; place += 8) {
    __m256i sum[2];
    sum[0] = sum[1] = _mm256_setzero_si256();
    // Eight bytes are worth at most 240, which a byte holds.
    for (int step = place; step < place + 8; step++) {
      int i = order ? order[step] : step;
      const __m256i *signs = (const __m256i *)(block + i * stride);
      sum[0] = _mm256_add_epi8(sum[0], worth32(_mm256_load_si256(signs), table + i * 32));
      sum[1] = _mm256_add_epi8(sum[1], worth32(_mm256_load_si256(signs + 1), table + i * 32));
    }
    for (int half = 0; half < 2; half++) {
      even[half] = _mm256_add_epi16(even[half], _mm256_and_si256(sum[half], bytes));
      odd[half] = _mm256_add_epi16(odd[half], _mm256_srli_epi16(sum[half], 8));
    }
  }
  __m256i below = _mm256_set1_epi16((int16_t)(least - 1));
  uint64_t first = finish(even[0], odd[0], below, worths);
  return first | (uint64_t)finish(even[1], odd[1], below, worths + 32) << 32;
}

AVX2 CVECTORS_SCAN(scan_all, scan)
AVX2 CVECTORS_REACHING(reaching_all, reaching)

const cvectors_kernels cvectors_avx2 = {"AVX2", rotate, table, product, scan_all, reaching_all};

AVX512 static inline __m512i worth64(__m512i signs, const uint8_t *table) {
  const __m512i mask = _mm512_set1_epi8(15);
  __m512i low = _mm512_broadcast_i32x4(_mm_loadu_si128((const __m128i *)table));
  __m512i high = _mm512_broadcast_i32x4(_mm_loadu_si128((const __m128i *)(table + 16)));
  low = _mm512_shuffle_epi8(low, _mm512_and_si512(signs, mask));
  high = _mm512_shuffle_epi8(high, _mm512_and_si512(_mm512_srli_epi16(signs, 4), mask));
  return _mm512_add_epi8(low, high);
}

AVX512 CVECTORS_INLINE uint64_t scan_avx512(const uint8_t *block, size_t stride,
                                            const uint8_t *table, const uint8_t *order, int length,
                                            int32_t least, uint16_t *worths) {
  const __m512i bytes = _mm512_set1_epi16(255);
  __m512i even = _mm512_setzero_si512(), odd = even;
  for (int place = 0; place < length; place += 8) {
    __m512i sum = _mm512_setzero_si512();
    for (int step = place; step < place + 8; step++) {
      int i = order ? order[step] : step;
      __m512i signs = _mm512_load_si512((const void *)(block + i * stride));
      sum = _mm512_add_epi8(sum, worth64(signs, table + i * 32));
    }
    even = _mm512_add_epi16(even, _mm512_and_si512(sum, bytes));
    odd = _mm512_add_epi16(odd, _mm512_srli_epi16(sum, 8));
  }
  __m256i below = _mm256_set1_epi16((int16_t)(least - 1));
  uint64_t first =
      finish(_mm512_castsi512_si256(even), _mm512_castsi512_si256(odd), below, worths);
  uint64_t second = finish(_mm512_extracti64x4_epi64(even, 1), _mm512_extracti64x4_epi64(odd, 1),
                           below, worths + 32);
  return first | second << 32;
}

AVX512 CVECTORS_SCAN(scan_wide, scan_avx512)

const cvectors_kernels cvectors_avx512 = {"AVX-512", rotate, table, product, scan_wide,
                                          reaching_all};

#endif

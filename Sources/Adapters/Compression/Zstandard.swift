internal import CZstandard

/// Zstandard compression (RFC 8878) of independent chunks of a file.
///
/// The output may vary between library versions, so nothing that nodes must agree on is compressed.
package enum Zstandard {
  /// The first bytes of every frame.
  package static let magic: [UInt8] = [0x28, 0xb5, 0x2f, 0xfd]
  /// The fastest level; higher ones gain only 1 % on bundles and rows.
  private static let level: Int32 = 1

  /// Compresses `bytes`; `nil` if that saves less than 1/16.
  package static func compressed(_ bytes: [UInt8]) -> [UInt8]? {
    let capacity = bytes.count - bytes.count / 16 - 1
    guard capacity > 0 else { return nil }
    var isShorter = false
    let result = [UInt8](unsafeUninitializedCapacity: capacity) { buffer, count in
      let written = unsafe ZSTD_compress(
        buffer.baseAddress, capacity, bytes, bytes.count, Zstandard.level)
      // The only possible failure is that the output does not fit.
      isShorter = ZSTD_isError(written) == 0
      count = isShorter ? written : 0
    }
    return isShorter ? result : nil
  }

  /// Decompresses `bytes`; `nil` unless they yield exactly `count` bytes.
  package static func decompressed(_ bytes: [UInt8], count expected: Int) -> [UInt8]? {
    var isComplete = false
    let result = [UInt8](unsafeUninitializedCapacity: expected) { buffer, count in
      let written = unsafe ZSTD_decompress(buffer.baseAddress, expected, bytes, bytes.count)
      isComplete = written == expected
      count = isComplete ? written : 0
    }
    return isComplete ? result : nil
  }
}

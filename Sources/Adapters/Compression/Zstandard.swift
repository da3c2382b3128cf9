internal import CZstandard

/// Zstandard compression (RFC 8878) of independent chunks of a file.
///
/// What it makes of the same bytes may change with the library, so nothing that nodes must agree on
/// is compressed.
package enum Zstandard {
  /// The first bytes of every frame.
  package static let magic: [UInt8] = [0x28, 0xb5, 0x2f, 0xfd]
  /// The quickest level: higher ones gain a hundredth on bundles and rows.
  private static let level: Int32 = 1

  /// A shorter form of `bytes`; `nil` when it would not save a sixteenth.
  package static func compressed(_ bytes: [UInt8]) -> [UInt8]? {
    let room = bytes.count - bytes.count / 16 - 1
    guard room > 0 else { return nil }
    var isShorter = false
    let result = [UInt8](unsafeUninitializedCapacity: room) { buffer, count in
      let written = unsafe ZSTD_compress(
        buffer.baseAddress, room, bytes, bytes.count, Zstandard.level)
      // The only failure is that the room does not do.
      isShorter = ZSTD_isError(written) == 0
      count = isShorter ? written : 0
    }
    return isShorter ? result : nil
  }

  /// The `count` bytes that `bytes` are the shorter form of; `nil` when they are not.
  package static func expanded(_ bytes: [UInt8], count expected: Int) -> [UInt8]? {
    var isWhole = false
    let result = [UInt8](unsafeUninitializedCapacity: expected) { buffer, count in
      let written = unsafe ZSTD_decompress(buffer.baseAddress, expected, bytes, bytes.count)
      isWhole = written == expected
      count = isWhole ? written : 0
    }
    return isWhole ? result : nil
  }
}

internal import Primitives

/// An in-memory tar archive (POSIX.1-1988, ustar).
struct TarArchive: Sendable {
  private static let blockByteCount = 512

  private var blocks: [UInt8] = []
  private let seconds: UInt64

  /// Creates an empty archive whose files share one modification time, in Unix seconds.
  init(seconds: UInt64) { self.seconds = seconds }

  /// Adds a file that only its owner may read, under a name of up to 100 bytes.
  mutating func add(_ name: String, _ bytes: [UInt8]) {
    blocks += TarArchive.header(name, byteCount: UInt64(bytes.count), seconds: seconds) + bytes
    blocks += TarArchive.padding(UInt64(bytes.count))
  }

  /// Returns the header of a file or directory that only its owner may read.
  static func header(
    _ name: String, byteCount: UInt64, isDirectory: Bool = false, seconds: UInt64
  ) -> [UInt8] {
    precondition(name.utf8.count <= 100, "the name \(name) is too long for the archive")
    var header = [UInt8](repeating: 0, count: TarArchive.blockByteCount)
    func write(_ text: String, at offset: Int) {
      for (index, byte) in text.utf8.enumerated() { header[offset + index] = byte }
    }
    func octal(_ number: UInt64, _ digits: Int) -> String {
      String(number, radix: 8).zeroPadded(to: digits)
    }
    write(name, at: 0)
    write(octal(isDirectory ? 0o700 : 0o600, 7), at: 100)
    write(octal(0, 7), at: 108)
    write(octal(0, 7), at: 116)
    if byteCount < 1 << 33 {
      write(octal(byteCount, 11), at: 124)
    } else {
      // GNU tar's base-256 encoding, since eleven octal digits reach only 8 GiB.
      header[124] = 0x80
      for offset in 0..<8 {
        header[128 + offset] = UInt8(truncatingIfNeeded: byteCount >> (56 - 8 * offset))
      }
    }
    write(octal(seconds, 11), at: 136)
    // The checksum is computed with spaces in its own field.
    write("        ", at: 148)
    write(isDirectory ? "5" : "0", at: 156)
    write("ustar", at: 257)
    write("00", at: 263)
    let checksum = header.reduce(0) { $0 + UInt64($1) }
    write(octal(checksum, 6) + "\0 ", at: 148)
    return header
  }

  /// Returns the zeros that fill a file's last block.
  static func padding(_ byteCount: UInt64) -> [UInt8] {
    let remainder = Int(byteCount % UInt64(blockByteCount))
    return [UInt8](repeating: 0, count: remainder == 0 ? 0 : blockByteCount - remainder)
  }

  /// The end-of-archive marker.
  static let trailer = [UInt8](repeating: 0, count: 2 * blockByteCount)

  /// The complete archive, including the trailer.
  var bytes: [UInt8] { blocks + TarArchive.trailer }
}

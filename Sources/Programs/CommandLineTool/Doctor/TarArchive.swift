internal import Primitives

/// Files in one, as `tar` reads them (POSIX.1-1988, ustar).
struct TarArchive: Sendable {
  private static let blockByteCount = 512

  private var blocks: [UInt8] = []
  private let seconds: UInt64

  /// Begins without files; all of them have one time, in seconds since 1970.
  init(seconds: UInt64) { self.seconds = seconds }

  /// Adds a file that only its owner may read, under a name of up to 100 bytes.
  mutating func add(_ name: String, _ bytes: [UInt8]) {
    blocks += TarArchive.header(name, byteCount: UInt64(bytes.count), seconds: seconds) + bytes
    blocks += TarArchive.padding(UInt64(bytes.count))
  }

  /// What stands before a file that only its owner may read, or for such a directory.
  static func header(
    _ name: String, byteCount: UInt64, isDirectory: Bool = false, seconds: UInt64
  ) -> [UInt8] {
    precondition(name.utf8.count <= 100, "the name \(name) is too long for the archive")
    var header = [UInt8](repeating: 0, count: TarArchive.blockByteCount)
    func write(_ text: String, at place: Int) {
      for (index, byte) in text.utf8.enumerated() { header[place + index] = byte }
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
      // As GNU tar has it, since no more than 8 GiB can be said in eleven octal digits.
      header[124] = 0x80
      for place in 0..<8 {
        header[128 + place] = UInt8(truncatingIfNeeded: byteCount >> (56 - 8 * place))
      }
    }
    write(octal(seconds, 11), at: 136)
    // The sum is made as if there were blanks in its place.
    write("        ", at: 148)
    write(isDirectory ? "5" : "0", at: 156)
    write("ustar", at: 257)
    write("00", at: 263)
    let sum = header.reduce(0) { $0 + UInt64($1) }
    write(octal(sum, 6) + "\0 ", at: 148)
    return header
  }

  /// What fills the last block of a file.
  static func padding(_ byteCount: UInt64) -> [UInt8] {
    let rest = Int(byteCount % UInt64(blockByteCount))
    return [UInt8](repeating: 0, count: rest == 0 ? 0 : blockByteCount - rest)
  }

  /// What stands behind the last file.
  static let end = [UInt8](repeating: 0, count: 2 * blockByteCount)

  /// The archive, with its end.
  var bytes: [UInt8] { blocks + TarArchive.end }
}

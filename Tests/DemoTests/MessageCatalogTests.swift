import Demo
import Testing

struct MessageCatalogTests {
  /// Encodes a catalog as msgfmt does: a header, two offset tables and NUL-terminated strings.
  private static func catalog(
    _ entries: [(String, String)], revision: UInt32 = 0, isBigEndian: Bool = false
  ) -> [UInt8] {
    let count = UInt32(entries.count)
    var numbers: [UInt32] = [0x9504_12de, revision, count, 28, 28 + 8 * count, 0, 0]
    var strings: [UInt8] = []
    for text in entries.map(\.0) + entries.map(\.1) {
      numbers += [UInt32(text.utf8.count), 28 + 16 * count + UInt32(strings.count)]
      strings += Array(text.utf8) + [0]
    }
    let bytes = numbers.flatMap { number in (0..<4).map { UInt8(number >> (8 * $0) & 0xff) } }
    let ordered =
      isBigEndian
      ? stride(from: 0, to: bytes.count, by: 4).flatMap { offset in
        bytes[offset..<(offset + 4)].reversed()
      } : bytes
    return ordered + strings
  }

  private static let header = ("", "Language: de\nContent-Type: text/plain; charset=UTF-8\n")
  private static let entries = [
    header, ("file", "Datei"), ("menu\u{4}open", "öffnen"), ("one byte\0%d bytes", "ein Byte\0%d"),
  ]

  private static func read(_ bytes: [UInt8]) -> Result<[[String]], CatalogFault> {
    Result { () throws(CatalogFault) in
      try MessageCatalog(bytes).messages.map { [$0.original, $0.translation] }
    }
  }

  @Test(arguments: [false, true])
  func `messages are read without context, plural and header`(isBigEndian: Bool) {
    let bytes = Self.catalog(Self.entries, revision: 1, isBigEndian: isBigEndian)
    #expect(
      Self.read(bytes)
        == .success([["file", "Datei"], ["open", "öffnen"], ["one byte", "ein Byte"]]))
  }

  @Test func `an unknown format is rejected`() {
    for bytes in [[], [0xde], Array("a text that is long enough to be one".utf8)] {
      #expect(Self.read(bytes) == .failure(.unknownFormat))
    }
    #expect(Self.read(Self.catalog(Self.entries, revision: 2 << 16)) == .failure(.unknownFormat))
  }

  @Test func `a character set other than UTF-8 is rejected`() {
    let bytes = Self.catalog([("", "Content-Type: text/plain; charset=iso-8859-2\n"), ("a", "b")])
    #expect(Self.read(bytes) == .failure(.characterSet("ISO-8859-2")))
  }

  @Test func `a truncated file is rejected`() {
    let bytes = Self.catalog(Self.entries)
    // The final NUL terminator is never read.
    for length in 4..<(bytes.count - 1) {
      #expect(Self.read(Array(bytes.prefix(length))) == .failure(.corrupt), "\(length) bytes")
    }
  }

  @Test func `a file with one corrupt byte yields output bounded by its size`() {
    let bytes = Self.catalog(Self.entries)
    for offset in bytes.indices {
      for value: UInt8 in [0, 1, 0x7f, 0x80, 0xff] where bytes[offset] != value {
        var corrupt = bytes
        corrupt[offset] = value
        // Invalid UTF-8 becomes a three-byte replacement character.
        guard case .success(let messages) = Self.read(corrupt) else { continue }
        #expect(messages.joined().reduce(0) { $0 + $1.utf8.count } <= 3 * bytes.count)
      }
    }
  }

  @Test func `overlapping strings are rejected to prevent amplification`() {
    let text = String(repeating: "x", count: 1_000)
    var bytes = Self.catalog([(text, "a"), ("b", "c"), ("d", "e")])
    // Point every entry at the first string.
    for entry in 1..<6 {
      for offset in 0..<8 { bytes[28 + 8 * entry + offset] = bytes[28 + offset] }
    }
    #expect(Self.read(bytes) == .failure(.corrupt))
  }
}

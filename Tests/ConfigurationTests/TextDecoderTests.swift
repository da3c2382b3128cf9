import Platform
import Configuration
import Testing

@Suite struct TextDecoderTests {
  private static let lines = "# Zwei Hälften 🙂\nnodes 5\n\nat 2s heal\n"

  /// The same text in different encodings and line endings.
  private static var encodings: [(encoding: String, bytes: [UInt8])] {
    let withCRLF = lines.replacing("\n", with: "\r\n")
    return [
      ("LF", Array(lines.utf8)),
      ("CR LF", Array(withCRLF.utf8)),
      ("CR", Array(lines.replacing("\n", with: "\r").utf8)),
      ("a mark", [0xEF, 0xBB, 0xBF] + Array(lines.utf8)),
      ("a mark and CR LF", [0xEF, 0xBB, 0xBF] + Array(withCRLF.utf8)),
      ("UTF-16 of little end", [0xFF, 0xFE] + utf16(withCRLF, isBigEndian: false)),
      ("UTF-16 of big end", [0xFE, 0xFF] + utf16(withCRLF, isBigEndian: true)),
      ("UTF-16 of little end without a mark", utf16(withCRLF, isBigEndian: false)),
      ("UTF-16 of big end without a mark", utf16(withCRLF, isBigEndian: true)),
    ]
  }

  private static func utf16(_ text: String, isBigEndian: Bool) -> [UInt8] {
    text.utf16.flatMap { unit in
      let (high, low) = (UInt8(unit >> 8), UInt8(unit & 0xFF))
      return isBigEndian ? [high, low] : [low, high]
    }
  }

  @Test func `decodes the same in every encoding`() {
    for (encoding, bytes) in Self.encodings {
      #expect(String(decoding: TextDecoder.text(bytes), as: UTF8.self) == Self.lines, "\(encoding)")
    }
  }

  @Test func `decodes the same in chunks of any size`() {
    for (encoding, bytes) in Self.encodings {
      for size in 1...9 {
        var decoder = TextDecoder()
        var text: [UInt8] = []
        for start in stride(from: 0, to: bytes.count, by: size) {
          let chunk = bytes[start..<min(start + size, bytes.count)]
          text += decoder.decode(Array(chunk), isLast: false)
        }
        text += decoder.decode([], isLast: true)
        #expect(String(decoding: text, as: UTF8.self) == Self.lines, "\(encoding), \(size) bytes")
      }
    }
  }

  @Test(
    arguments: [
      ([], []), ([0x41], [0x41]), ([0xEF, 0xBB], [0xEF, 0xBB]), ([0xEF, 0xBB, 0xBF], []),
      ([0xFF, 0xFE], []), ([0x0D], [0x0A]), ([0x0D, 0x0D, 0x0A], [0x0A, 0x0A]),
      ([0xE9, 0x0A], [0xE9, 0x0A]), ([0, 0], [0, 0]),
      ([0xFF, 0xFE, 0x41, 0, 0x42], [0x41, 0xEF, 0xBF, 0xBD]),
      ([0xFF, 0xFE, 0x3D, 0xD8], [0xEF, 0xBF, 0xBD]),
    ] as [([UInt8], [UInt8])])
  func `may be empty, truncated or in an unknown encoding`(bytes: [UInt8], text: [UInt8]) {
    #expect(TextDecoder.text(bytes) == text)
  }

  @Test func `is read from its file`() throws {
    let directory = try TemporaryDirectory()
    let path = directory.file("a.txt")
    try Files.create(path, [0xEF, 0xBB, 0xBF] + Array("one\r\ntwo".utf8))
    #expect(try Files.readText(path) == Array("one\ntwo".utf8))
    #expect(throws: ConfigurationError.self) { try Files.readText(path, limit: 10) }
  }
}

/// An error in parsing a message catalog.
package enum CatalogFault: Error, Hashable, Sendable {
  /// The magic number is wrong, or the format revision is unsupported.
  case unknownFormat
  /// An offset or a length is out of bounds.
  case corrupt
  /// The translations use this character set instead of UTF-8.
  case characterSet(String)
}

/// A GNU gettext `.mo` file, as specified in its manual: a program's messages and their
/// translations.
///
/// The header has 32-bit fields in either byte order: 0x950412de, the revision, a count, and the
/// offsets of the tables of originals and translations. Each table has that many pairs of a length
/// and an offset.
///
/// Files come from the host and may be corrupt, so the total size of the strings read never exceeds
/// the file's.
package struct MessageCatalog: Sendable {
  /// One message.
  package struct Message: Hashable, Sendable {
    /// The untranslated message.
    package let original: String
    package let translation: String
  }

  /// The messages in file order; only the first form of those with plurals.
  package let messages: [Message]

  /// Parses a file's contents.
  package init(_ bytes: [UInt8]) throws(CatalogFault) {
    var reader = try CatalogReader(bytes)
    // Minor revisions only add tables, which are ignored; major revisions are incompatible.
    guard try reader.number(at: 4) >> 16 <= 1 else { throw .unknownFormat }
    let (originals, translations) = (try reader.number(at: 12), try reader.number(at: 16))
    var messages: [Message] = []
    for index in 0..<(try reader.number(at: 8)) {
      let original = try reader.string(describedAt: originals + 8 * index)
      let translation = try reader.string(describedAt: translations + 8 * index)
      if original.isEmpty {
        try MessageCatalog.checkCharacterSet(String(decoding: translation, as: UTF8.self))
        continue
      }
      // A context precedes the message, and its plural follows it.
      let text = original.split(separator: 4, omittingEmptySubsequences: false).last ?? original
      messages.append(
        Message(
          original: MessageCatalog.firstForm(text),
          translation: MessageCatalog.firstForm(translation)))
    }
    self.messages = messages
  }

  private static func firstForm(_ text: ArraySlice<UInt8>) -> String {
    String(decoding: text.prefix { $0 != 0 }, as: UTF8.self)
  }

  /// Checks the character set declared in the header, which is the translation of the empty
  /// message.
  private static func checkCharacterSet(_ header: String) throws(CatalogFault) {
    guard let name = header.firstRange(of: "charset=") else { return }
    let set = header[name.upperBound...].prefix { !$0.isWhitespace }.uppercased()
    guard set == "UTF-8" else { throw .characterSet(set) }
  }
}

/// A bounds-checked reader for a catalog's integers and strings.
private struct CatalogReader {
  private let bytes: [UInt8]
  private let isBigEndian: Bool
  /// The remaining byte budget for strings. They do not overlap, so their total fits in the file.
  private var byteBudget: Int

  init(_ bytes: [UInt8]) throws(CatalogFault) {
    let magic: [UInt8] = [0xde, 0x12, 0x04, 0x95]
    isBigEndian = bytes.starts(with: magic.reversed())
    guard isBigEndian || bytes.starts(with: magic) else { throw .unknownFormat }
    self.bytes = bytes
    byteBudget = bytes.count
  }

  func number(at offset: Int) throws(CatalogFault) -> Int {
    guard offset <= bytes.count - 4 else { throw .corrupt }
    let parts = (0..<4).map { Int(bytes[offset + (isBigEndian ? 3 - $0 : $0)]) << (8 * $0) }
    return parts[0] | parts[1] | parts[2] | parts[3]
  }

  mutating func string(describedAt offset: Int) throws(CatalogFault) -> ArraySlice<UInt8> {
    let length = try number(at: offset)
    let start = try number(at: offset + 4)
    guard length <= byteBudget, start <= bytes.count - length else { throw .corrupt }
    byteBudget -= length
    return bytes[start..<(start + length)]
  }
}

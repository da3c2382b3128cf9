/// Makes one text of a file however it was saved: UTF-8 with line feeds and without a mark.
///
/// A byte-order mark is taken off. UTF-16 is known by its mark, or by the zero byte that a first
/// character of ASCII has in it and UTF-8 has nowhere. CR LF and a lone CR become LF. Bytes are not
/// checked to be UTF-8: whoever reads the text does that, and knows where.
///
/// Takes the text piece by piece, so that no file has to fit into memory.
package struct TextDecoder: Sendable {
  private enum Form {
    case utf8
    case utf16(isBigEndian: Bool)
  }

  /// `nil` until the first bytes have shown it.
  private var form: Form?
  /// Bytes that only mean something together with those that follow.
  private var held: [UInt8] = []
  private var endsWithReturn = false

  package init() {}

  /// Decodes a whole text.
  package static func text(_ bytes: [UInt8]) -> [UInt8] {
    var decoder = TextDecoder()
    return decoder.decode(bytes, isLast: true)
  }

  /// Decodes the next piece; what is incomplete at its end comes with the next one.
  package mutating func decode(_ piece: [UInt8], isLast: Bool) -> [UInt8] {
    var bytes = held.isEmpty ? piece[...] : (held + piece)[...]
    held = []
    if form == nil {
      guard bytes.count >= 3 || isLast else {
        held = Array(bytes)
        return []
      }
      form = TextDecoder.takeMark(of: &bytes)
    }
    guard case .utf16(let isBigEndian)? = form else { return withLineFeeds(bytes) }
    let text = utf16(bytes, isBigEndian: isBigEndian, isLast: isLast)
    return withLineFeeds(text[...])
  }

  /// Tells the form by the first bytes, and takes the mark off.
  private static func takeMark(of bytes: inout ArraySlice<UInt8>) -> Form {
    if bytes.starts(with: [0xEF, 0xBB, 0xBF]) {
      bytes = bytes.dropFirst(3)
      return .utf8
    }
    guard bytes.count >= 2 else { return .utf8 }
    switch (bytes[bytes.startIndex], bytes[bytes.startIndex + 1]) {
    case (0xFF, 0xFE):
      bytes = bytes.dropFirst(2)
      return .utf16(isBigEndian: false)
    case (0xFE, 0xFF):
      bytes = bytes.dropFirst(2)
      return .utf16(isBigEndian: true)
    case (1..., 0): return .utf16(isBigEndian: false)
    case (0, 1...): return .utf16(isBigEndian: true)
    case (_, _): return .utf8
    }
  }

  /// Turns whole characters of UTF-16 into UTF-8; half ones become U+FFFD at the very end only.
  private mutating func utf16(
    _ bytes: ArraySlice<UInt8>, isBigEndian: Bool, isLast: Bool
  ) -> [UInt8] {
    var units: [UInt16] = []
    units.reserveCapacity(bytes.count / 2 + 1)
    var index = bytes.startIndex
    while index + 1 < bytes.endIndex {
      let (first, second) = (UInt16(bytes[index]), UInt16(bytes[index + 1]))
      units.append(isBigEndian ? first << 8 | second : second << 8 | first)
      index += 2
    }
    if isLast {
      if index < bytes.endIndex { units.append(0xFFFD) }
    } else {
      if let last = units.last, UTF16.isLeadSurrogate(last) {
        units.removeLast()
        index -= 2
      }
      held = Array(bytes[index...])
    }
    return Array(String(decoding: units, as: UTF16.self).utf8)
  }

  private mutating func withLineFeeds(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
    let (lineFeed, carriageReturn) = (UInt8(ascii: "\n"), UInt8(ascii: "\r"))
    guard endsWithReturn || bytes.contains(carriageReturn) else { return Array(bytes) }
    var text: [UInt8] = []
    text.reserveCapacity(bytes.count)
    for byte in bytes {
      // The line feed behind a carriage return belongs to it.
      if byte != lineFeed || !endsWithReturn {
        text.append(byte == carriageReturn ? lineFeed : byte)
      }
      endsWithReturn = byte == carriageReturn
    }
    return text
  }
}

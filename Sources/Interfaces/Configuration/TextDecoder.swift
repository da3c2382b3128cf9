/// A streaming decoder that normalizes text to UTF-8 with line feeds and no byte-order mark (BOM).
///
/// UTF-16 is detected by its BOM, or by the zero byte of a leading ASCII character, which UTF-8
/// text never has. CR LF and a lone CR become LF. UTF-8 is not validated: the caller does that, and
/// can report the location.
///
/// It works chunk by chunk, so a file need not fit in memory.
package struct TextDecoder: Sendable {
  private enum Encoding {
    case utf8
    case utf16(isBigEndian: Bool)
  }

  /// `nil` until detected from the first bytes.
  private var encoding: Encoding?
  /// An incomplete sequence, carried over to the next chunk.
  private var pending: [UInt8] = []
  private var endsWithReturn = false

  package init() {}

  /// Decodes a whole text.
  package static func text(_ bytes: [UInt8]) -> [UInt8] {
    var decoder = TextDecoder()
    return decoder.decode(bytes, isLast: true)
  }

  /// Decodes the next chunk, buffering an incomplete trailing sequence.
  package mutating func decode(_ chunk: [UInt8], isLast: Bool) -> [UInt8] {
    var bytes = pending.isEmpty ? chunk[...] : (pending + chunk)[...]
    pending = []
    if encoding == nil {
      guard bytes.count >= 3 || isLast else {
        pending = Array(bytes)
        return []
      }
      encoding = TextDecoder.detectEncoding(of: &bytes)
    }
    guard case .utf16(let isBigEndian)? = encoding else { return withLineFeeds(bytes) }
    let text = utf16(bytes, isBigEndian: isBigEndian, isLast: isLast)
    return withLineFeeds(text[...])
  }

  /// Detects the encoding from the first bytes, and strips the BOM.
  private static func detectEncoding(of bytes: inout ArraySlice<UInt8>) -> Encoding {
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

  /// Transcodes UTF-16 to UTF-8. A partial character is buffered, or becomes U+FFFD at end of
  /// input.
  private mutating func utf16(
    _ bytes: ArraySlice<UInt8>, isBigEndian: Bool, isLast: Bool
  ) -> [UInt8] {
    var units: [UInt16] = []
    units.reserveCapacity(bytes.count / 2 + 1)
    var index = bytes.startIndex
    while index + 1 < bytes.endIndex {
      let first = UInt16(bytes[index])
      let second = UInt16(bytes[index + 1])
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
      pending = Array(bytes[index...])
    }
    return Array(String(decoding: units, as: UTF16.self).utf8)
  }

  private mutating func withLineFeeds(_ bytes: ArraySlice<UInt8>) -> [UInt8] {
    let lineFeed = UInt8(ascii: "\n")
    let carriageReturn = UInt8(ascii: "\r")
    guard endsWithReturn || bytes.contains(carriageReturn) else { return Array(bytes) }
    var text: [UInt8] = []
    text.reserveCapacity(bytes.count)
    for byte in bytes {
      // CR LF is one line break.
      if byte != lineFeed || !endsWithReturn {
        text.append(byte == carriageReturn ? lineFeed : byte)
      }
      endsWithReturn = byte == carriageReturn
    }
    return text
  }
}

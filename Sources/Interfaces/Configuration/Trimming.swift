extension StringProtocol where SubSequence == Substring {
  /// The string without surrounding whitespace, including the invisible characters that editors and
  /// clipboards leave around addresses and secrets.
  package var trimmed: Substring {
    let rest = drop(while: \.isBlank)
    guard let last = rest.lastIndex(where: { !$0.isBlank }) else { return "" }
    return rest[...last]
  }
}

extension Character {
  /// Whether this is whitespace, a byte-order mark or a zero-width space.
  fileprivate var isBlank: Bool { isWhitespace || self == "\u{FEFF}" || self == "\u{200B}" }
}

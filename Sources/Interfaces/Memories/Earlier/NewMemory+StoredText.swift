extension NewMemory {
  /// Whether the stored bytes are this text. Releases before 0.8 appended a model's vector.
  func isStored(as stored: [UInt8]) -> Bool {
    stored == text || stored.starts(with: text.dropLast() + Array(#","model":"#.utf8))
  }
}

extension [UInt8] {
  /// Whether these bytes contain `text`.
  func has(_ text: String) -> Bool { has(Array(text.utf8)) }

  /// Whether these bytes contain `needle`. Must be fast: the servers under test share the same
  /// CPUs.
  func has(_ needle: [UInt8]) -> Bool {
    withUnsafeBytes { bytes in
      needle.withUnsafeBytes { needle in
        var offset = 0
        while offset + needle.count <= bytes.count {
          if needle.isEmpty || bytes[offset] == needle[0], bytes[offset...].starts(with: needle) {
            return true
          }
          offset += 1
        }
        return false
      }
    }
  }
}

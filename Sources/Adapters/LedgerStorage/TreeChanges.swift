internal import Merkle
internal import Primitives
internal import Wire

/// The encoding of trie edits: key, 1 and value, or key and 0 for a removal.
enum TreeChanges {
  /// Bytes of an edit that sets a value.
  static let byteCount = 65

  /// With `isPadded`, a removal takes `byteCount` too.
  static func encode(_ edits: ArraySlice<TrieEdit>, isPadded: Bool = false) -> [UInt8] {
    var writer = WireWriter(capacity: byteCount * edits.count)
    for edit in edits {
      writer.write(edit.key)
      writer.write(UInt8(edit.value == nil ? 0 : 1))
      if let value = edit.value ?? (isPadded ? .zero : nil) { writer.write(value) }
    }
    return writer.bytes
  }

  /// Decodes edits; `nil` if the bytes are malformed.
  static func decode(_ bytes: [UInt8]) -> [TrieEdit]? {
    let span = bytes.span.bytes
    var cursor = WireCursor()
    var edits: [TrieEdit] = []
    edits.reserveCapacity(bytes.count / byteCount)
    do throws(WireError) {
      while cursor.offset < bytes.count { edits.append(try read(span, &cursor)) }
    } catch {
      return nil
    }
    return edits
  }

  /// Decodes the first edit; `nil` if it is truncated.
  static func first(in bytes: [UInt8]) -> TrieEdit? {
    var cursor = WireCursor()
    // The only error is that the bytes end early.
    return try? read(bytes.span.bytes, &cursor)
  }

  private static func read(_ span: RawSpan, _ cursor: inout WireCursor) throws(WireError)
    -> TrieEdit
  {
    let key = try cursor.readDigest(span)
    return try TrieEdit(
      key: key, value: cursor.readUInt8(span) == 1 ? cursor.readDigest(span) : nil)
  }
}

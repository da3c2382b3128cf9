package import Records
package import Wire

/// The response to a `keep` (store) request. It confirms that the batch is durable, and lists
/// unreadable texts and misplaced spaces.
package struct KeepReceipt: Hashable, Sendable {
  /// Texts whose key the responder lacks.
  package var unreadableTexts: [MemoryID] = []
  /// Spaces that the responder does not replicate, according to its view.
  package var foreignSpaces: [SpaceID] = []

  package init() {}
}

extension KeepReceipt: WireCodable {
  private static let tag: UInt8 = 2

  package func encode(into writer: inout WireWriter) {
    writer.write(Self.tag)
    writer.writeVariable(UInt64(unreadableTexts.count))
    for memory in unreadableTexts { writer.write(memory) }
    writer.writeVariable(UInt64(foreignSpaces.count))
    for space in foreignSpaces { writer.write(space) }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let tag = try cursor.readUInt8(span)
    guard tag == Self.tag else { throw .unknownTag(tag) }
    for _ in 0..<(try cursor.readCount(span, limit: ReplicaBatch.countMax, bytesEach: 16)) {
      unreadableTexts.append(try cursor.readIdentifier(span))
    }
    for _ in 0..<(try cursor.readCount(span, limit: 2 * ReplicaBatch.countMax, bytesEach: 16)) {
      foreignSpaces.append(try cursor.readIdentifier(span))
    }
  }
}

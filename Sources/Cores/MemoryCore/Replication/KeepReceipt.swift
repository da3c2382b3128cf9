package import Records
package import Wire

/// The response to a `keep` (store) request. It confirms that the batch is durable, and lists
/// unreadable texts and misplaced spaces.
///
/// Nodes before protocol version 7 send a single byte and check nothing. They do not read the
/// response either, so the longer form needs no version gate.
package struct KeepReceipt: Hashable, Sendable {
  /// Whether the responder has checked keys and placement.
  package var isChecked = true
  /// Texts whose key the responder lacks.
  package var unreadableTexts: [MemoryID] = []
  /// Spaces that the responder does not replicate, according to its view.
  package var foreignSpaces: [SpaceID] = []

  package init() {}
}

extension KeepReceipt: WireCodable {
  package func encode(into writer: inout WireWriter) {
    guard isChecked else { return writer.write(UInt8(1)) }
    writer.write(UInt8(2))
    writer.writeVariable(UInt64(unreadableTexts.count))
    for memory in unreadableTexts { writer.write(memory) }
    writer.writeVariable(UInt64(foreignSpaces.count))
    for space in foreignSpaces { writer.write(space) }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let tag = try cursor.readUInt8(span)
    guard tag == 1 || tag == 2 else { throw .unknownTag(tag) }
    isChecked = tag == 2
    guard isChecked else { return }
    for _ in 0..<(try cursor.readCount(span, limit: ReplicaBatch.countMax, bytesEach: 16)) {
      unreadableTexts.append(try cursor.readIdentifier(span))
    }
    for _ in 0..<(try cursor.readCount(span, limit: 2 * ReplicaBatch.countMax, bytesEach: 16)) {
      foreignSpaces.append(try cursor.readIdentifier(span))
    }
  }
}

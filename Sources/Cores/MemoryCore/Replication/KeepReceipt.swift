internal import Primitives
package import Records
package import Wire

/// The response to a `keep` request: the parcel is durable, with these reservations.
///
/// Without reservations it is the single byte that programs before protocol version 7 send. Those
/// programs do not read the response, so the longer form needs no version.
package struct KeepReceipt: Hashable, Sendable {
  /// Texts whose key the responder lacks.
  package var unreadable: [MemoryID] = []
  /// Spaces of which the responder is no replica, as far as it knows.
  package var foreign: [SpaceID] = []

  /// Creates a receipt without reservations.
  package init() {}
}

extension KeepReceipt: WireCodable {
  package func encode(into writer: inout WireWriter) {
    guard self != KeepReceipt() else { return writer.write(UInt8(1)) }
    writer.write(UInt8(2))
    writer.writeVariable(UInt64(unreadable.count))
    for memory in unreadable { writer.write(memory) }
    writer.writeVariable(UInt64(foreign.count))
    for space in foreign { writer.write(space) }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let tag = try cursor.readUInt8(span)
    if tag == 1 { return }
    guard tag == 2 else { throw .unknownTag(tag) }
    for _ in 0..<(try cursor.readCount(span, limit: Parcel.countMax, bytesEach: 16)) {
      unreadable.append(try cursor.readIdentifier(span))
    }
    for _ in 0..<(try cursor.readCount(span, limit: 2 * Parcel.countMax, bytesEach: 16)) {
      foreign.append(try cursor.readIdentifier(span))
    }
    // The empty receipt has one encoding.
    guard self != KeepReceipt() else { throw .unknownTag(tag) }
  }
}

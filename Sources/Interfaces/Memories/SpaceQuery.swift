package import Records
package import Wire

/// A query to a replica of a space.
package struct SpaceQuery: Equatable, Sendable {
  /// The kind of request.
  package enum Kind: Hashable, Sendable {
    /// The best matches of a query, with scores; the query may have a model's embedding.
    case recall(String, Embedding?)
    /// The next page of a list, newest first unless ascending.
    case page(beyond: ListPosition?, count: UInt16, isAscending: Bool)
    /// The texts of the given memories, as many as fit `ReplicaBatch.textBytesMax`.
    case texts([MemoryID])
    /// The memories whose text or key no member has, among the given ones or, if none are given,
    /// all.
    case lost(among: [MemoryID])
    /// The latest memory of each of the next sessions, with the session's size, and its name as the
    /// text.
    case sessions(beyond: ListPosition?, count: UInt16)
    /// The current memories that the filter's author wrote under the given keys, with each key's
    /// index.
    case versions(ofKeys: [String])
    /// The other versions with the key and author of one of the given memories, with its index.
    case hidden(by: [MemoryID])
    /// The next page of hidden and superseded versions, newest first.
    case superseded(beyond: ListPosition?, count: UInt16)
  }

  /// The limit on keys per query.
  package static let keysMax = 50

  package var space: SpaceID
  package var kind: Kind
  /// Ignored by `texts` queries.
  package var filter = MemoryFilter()
  /// The time at which expiry and validity are evaluated, in Unix milliseconds.
  package var atMilliseconds: UInt64
  /// The writes that the response must reflect.
  package var position = SwarmPosition()

  package init(_ space: SpaceID, _ kind: Kind, atMilliseconds: UInt64) {
    self.space = space
    self.kind = kind
    self.atMilliseconds = atMilliseconds
  }
}

// MARK: - Wire format

extension SpaceQuery: WireCodable {
  package static var encodedBytesMax: Int { 1 << 16 }
  private static var queryBytesMax: Int { 1 << 13 }
  /// Precedes the position.
  private static var formatTag: UInt8 { 5 }

  package func encode(into writer: inout WireWriter) {
    writer.write(space)
    writer.write(atMilliseconds)
    writer.write(Self.formatTag)
    writer.writeText(position.isOrigin ? "" : position.description)
    encodeKind(into: &writer)
    filter.encode(into: &writer)
  }

  private func encodeKind(into writer: inout WireWriter) {
    func write(_ tag: UInt8, _ memories: [MemoryID]) {
      writer.write(tag)
      writer.writeVariable(UInt64(memories.count))
      for memory in memories { writer.write(memory) }
    }
    switch kind {
    case .recall(let words, let embedding):
      writer.write(UInt8(1))
      writer.writeText(words)
      writer.writeBytes((embedding?.numbers ?? []).map { UInt8(bitPattern: $0) })
      writer.write(signed: embedding?.model ?? 0)
    case .page(let position, let count, let isAscending):
      writer.write(UInt8(isAscending ? 6 : 2))
      writer.write(position ?? Self.start)
      writer.write(count)
    case .sessions(let position, let count):
      writer.write(UInt8(7))
      writer.write(position ?? Self.start)
      writer.write(count)
    case .superseded(let position, let count):
      writer.write(UInt8(10))
      writer.write(position ?? Self.start)
      writer.write(count)
    case .texts(let memories): write(3, memories)
    case .lost(let memories): write(4, memories)
    case .hidden(let memories): write(8, memories)
    case .versions(let keys):
      writer.write(UInt8(9))
      writer.writeVariable(UInt64(keys.count))
      for key in keys { writer.writeText(key) }
    }
  }

  /// The sentinel for the start of a list.
  private static var start: ListPosition { ListPosition(time: 1 << 48, sequence: 0, tiebreaker: 0) }

  package init(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) {
    space = try cursor.readIdentifier(span)
    atMilliseconds = try cursor.readUInt64(span)
    let format = try cursor.readUInt8(span)
    guard format == Self.formatTag else { throw .unknownTag(format) }
    let text = try cursor.readText(span, limit: Self.encodedBytesMax / 4)
    if !text.isEmpty {
      guard let position = SwarmPosition(text) else { throw .invalid("a malformed position") }
      self.position = position
    }
    kind = try Self.kind(from: span, at: &cursor)
    filter = try MemoryFilter(from: span, at: &cursor)
  }

  private static func kind(
    from span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) -> Kind {
    let tag = try cursor.readUInt8(span)
    switch tag {
    case 1:
      let words = try cursor.readText(span, limit: queryBytesMax)
      let numbers = try cursor.readBytes(span, limit: 384).map { Int8(bitPattern: $0) }
      let model = try cursor.readSigned(span)
      return .recall(words, numbers.isEmpty ? nil : Embedding(numbers: numbers, model: model))
    case 2, 6, 7, 10:
      let rawPosition = try cursor.readPosition(span)
      let position = rawPosition == start ? nil : rawPosition
      let count = min(try cursor.readUInt16(span), UInt16(SpaceResponse.hitsMax))
      if tag == 10 { return .superseded(beyond: position, count: count) }
      if tag == 7 { return .sessions(beyond: position, count: count) }
      return .page(beyond: position, count: count, isAscending: tag == 6)
    case 3, 4, 8:
      let count = try cursor.readCount(span, limit: 1_000, bytesEach: 16)
      var memories: [MemoryID] = []
      for _ in 0..<count { memories.append(try cursor.readIdentifier(span)) }
      return tag == 3 ? .texts(memories) : tag == 4 ? .lost(among: memories) : .hidden(by: memories)
    case 9:
      var keys: [String] = []
      for _ in 0..<(try cursor.readCount(span, limit: keysMax)) {
        keys.append(try cursor.readText(span, limit: 1_024))
      }
      return .versions(ofKeys: keys)
    default: throw .unknownTag(tag)
    }
  }
}

extension WireWriter {
  mutating func write(_ position: ListPosition) {
    write(signed: position.time)
    write(position.rank() as MemoryID)
  }
}

extension WireCursor {
  mutating func readPosition(_ span: borrowing RawSpan) throws(WireError) -> ListPosition {
    let time = max(-1 << 48, min(try readSigned(span), 1 << 48))
    return ListPosition(time: time, rank: try readIdentifier(span) as MemoryID)
  }
}

package import Configuration
internal import Primitives
package import Records
package import Wire

/// The counts of memory contents and keys in one archive, readable without a secret key.
package struct MemoryInventory: Hashable, Sendable {
  /// The recipients that can decrypt the archived keys, ascending.
  package var keyRecipients: [ArchiveRecipient]
  /// The number of memory contents included.
  package var contents: UInt64 = 0
  /// The number of keys included.
  package var keys: UInt64 = 0
  /// The number of referenced contents that no member has any more.
  package var lostContents: UInt64 = 0
  /// The number of referenced keys that no member has any more.
  package var lostKeys: UInt64 = 0
  /// The number of incomplete spaces in the chain that ends with this archive.
  package internal(set) var incompleteSpaces: UInt64 = 0

  package init(keyRecipients: [ArchiveRecipient]) {
    self.keyRecipients = Set(keyRecipients).sorted()
  }
}

/// The memory contents and keys that a chain of archives lacks although a member may have them.
///
/// Each archive ends with the gaps of its chain, unencrypted: the node that writes the next
/// incremental archive cannot decrypt this one, and needs no other state to fill them.
package struct MemoryGaps: Hashable, Sendable {
  /// The maximum number of individually listed memories, across all spaces.
  static let listedMax = 65_536

  /// The missing items of one space.
  package struct Gap: Hashable, Sendable {
    package var lacksKey = false
    /// The memories whose content is missing; `nil` if there are too many to list.
    package var memories: Set<MemoryID>? = []
  }

  /// The incomplete spaces.
  package internal(set) var spaces: [SpaceID: Gap] = [:]
  /// The members that did not respond, ascending.
  package internal(set) var unreachable: [NodeID] = []

  package init() {}
}

/// The inventory and the gaps, stored in the last piece of an archive.
package struct MemoryTrailer: Hashable, Sendable {
  package private(set) var inventory: MemoryInventory
  package private(set) var gaps = MemoryGaps()
  /// The revision of the archive's control state, stored here because the writer of the next
  /// archive cannot decrypt that state.
  package var controlRevision: UInt64 = 0

  package init(_ inventory: MemoryInventory, _ gaps: MemoryGaps) {
    self.inventory = inventory
    self.inventory.incompleteSpaces = UInt64(gaps.spaces.count)
    self.gaps = gaps
  }
}

extension MemoryTrailer: WireCodable {
  private static let lacksKeyBit: UInt8 = 1
  private static let unlistedBit: UInt8 = 2

  package func encode(into writer: inout WireWriter) {
    writer.writeVariable(controlRevision)
    writer.writeVariable(UInt64(inventory.keyRecipients.count))
    for recipient in inventory.keyRecipients { writer.write(recipient.key) }
    for count in [inventory.contents, inventory.keys, inventory.lostContents, inventory.lostKeys] {
      writer.writeVariable(count)
    }
    writer.writeVariable(UInt64(gaps.unreachable.count))
    for node in gaps.unreachable { writer.write(node.key) }
    writer.writeVariable(UInt64(gaps.spaces.count))
    for (space, gap) in gaps.spaces.sorted(by: { $0.key < $1.key }) {
      writer.write(space)
      writer.write(
        (gap.lacksKey ? Self.lacksKeyBit : 0) | (gap.memories == nil ? Self.unlistedBit : 0))
      guard let memories = gap.memories else { continue }
      writer.writeVariable(UInt64(memories.count))
      for memory in memories.sorted() { writer.write(memory) }
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let revision = try cursor.readVariable(span, limit: .max)
    var recipients: [ArchiveRecipient] = []
    for _ in 0..<(try cursor.readCount(span, limit: BackupSettings.recipientsMax, bytesEach: 32)) {
      recipients.append(ArchiveRecipient(key: try cursor.readDigest(span)))
    }
    var inventory = MemoryInventory(keyRecipients: recipients)
    for count in [\MemoryInventory.contents, \.keys, \.lostContents, \.lostKeys] {
      // The limit keeps sums over all archives of a directory from overflowing.
      inventory[keyPath: count] = try cursor.readVariable(span, limit: 1 << 40)
    }
    var gaps = MemoryGaps()
    for _ in 0..<(try cursor.readCount(span, limit: span.byteCount, bytesEach: 32)) {
      gaps.unreachable.append(NodeID(key: try cursor.readDigest(span)))
    }
    for _ in 0..<(try cursor.readCount(span, limit: span.byteCount, bytesEach: 17)) {
      let space: SpaceID = try cursor.readIdentifier(span)
      gaps.spaces[space] = try Self.readGap(span, at: &cursor)
    }
    self.init(inventory, gaps)
    controlRevision = revision
  }

  private static func readGap(
    _ span: borrowing RawSpan, at cursor: inout WireCursor
  ) throws(WireError) -> MemoryGaps.Gap {
    let bits = try cursor.readUInt8(span)
    guard bits <= lacksKeyBit | unlistedBit else { throw .unknownTag(bits) }
    var gap = MemoryGaps.Gap(lacksKey: bits & lacksKeyBit != 0, memories: nil)
    guard bits & unlistedBit == 0 else { return gap }
    gap.memories = []
    for _ in 0..<(try cursor.readCount(span, limit: MemoryGaps.listedMax, bytesEach: 16)) {
      let memory: MemoryID = try cursor.readIdentifier(span)
      gap.memories?.insert(memory)
    }
    return gap
  }
}

package import Configuration
internal import ControlCore

/// An archive that is there, as much of it as can be known without reading all of it.
package struct ArchiveMark: Hashable, Sendable {
  /// Its file.
  package let path: String
  /// What it says of itself.
  package let heading: ArchiveHeading
  /// What the next one names it by.
  package let link: ArchiveLink
  /// The file's size.
  package let bytes: UInt64
  /// Those of whose secrets reading it takes one; everybody can read it when there are none.
  package let recipients: [ArchiveRecipient]
  /// What it has of memories; `nil` when it was made without them.
  package let inventory: MemoryInventory?

  /// The name of its file, without the directory.
  package var fileName: String { String(path.split(separator: "/").last ?? "") }
  /// When it was begun, in milliseconds since 1970 in UTC.
  package var madeMilliseconds: UInt64 { heading.madeMilliseconds }
  /// Whether it can be read without another one.
  package var isFull: Bool { heading.isFull }
  /// Whether reading it takes a secret.
  package var isSealed: Bool { !recipients.isEmpty }

  package init(
    path: String, heading: ArchiveHeading, link: ArchiveLink, bytes: UInt64,
    recipients: [ArchiveRecipient], inventory: MemoryInventory? = nil
  ) {
    self.path = path
    self.heading = heading
    self.link = link
    self.bytes = bytes
    self.recipients = recipients
    self.inventory = inventory
  }

  /// Reads the beginning and the end of an archive; whether all between them is whole shows when it
  /// is read.
  package init(path: String) throws {
    let file = try ArchiveInput(path)
    let (envelope, end) = try ArchiveMark.readEnds(of: file, at: path)
    self.init(
      path: path, heading: envelope.heading,
      link: ArchiveLink(digest: file.digest.value, height: end.height), bytes: file.byteCount,
      recipients: envelope.keys.map(\.recipient), inventory: end.memories?.inventory)
  }

  /// Reads what the chain that ends here lacks of memories; a mark does not keep it, as it can be
  /// long.
  package func gaps() throws -> MemoryGaps {
    guard let inventory, inventory.incompleteSpaces > 0 else { return MemoryGaps() }
    let end = try ArchiveMark.readEnds(of: try ArchiveInput(path), at: path).end
    return end.memories?.gaps ?? MemoryGaps()
  }

  /// Reads the revision of its control state; 0 if it has none, or only a secret can tell.
  package func controlRevision() throws -> UInt64 {
    if isSealed {
      let end = try ArchiveMark.readEnds(of: try ArchiveInput(path), at: path).end
      return end.memories?.controlRevision ?? 0
    }
    let reader = try ArchiveReader(path: path, secret: nil)
    // A node writes it directly after the genesis.
    _ = try reader.next()
    guard case .control(let bytes)? = try reader.next() else { return 0 }
    return try ControlState(snapshot: bytes, through: .max).revision
  }

  private static func readEnds(
    of file: ArchiveInput, at path: String
  ) throws -> (envelope: ArchiveEnvelope, end: ArchiveEnd) {
    do {
      return (try file.readEnvelope(), try file.readEnd())
    } catch let fault as ArchiveFault {
      throw fault.at(path)
    }
  }
}

package import Configuration
internal import ControlCore

/// The metadata of an existing archive, read from only its first and last pieces (checksummed
/// chunks).
package struct ArchiveSummary: Hashable, Sendable {
  package let path: String
  package let header: ArchiveHeader
  /// The reference that the next archive stores.
  package let link: ArchiveLink
  /// The file's size.
  package let bytes: UInt64
  /// The public keys that the archive is encrypted to; empty if it is not encrypted.
  package let recipients: [ArchiveRecipient]
  /// The counts of memory contents and keys; `nil` if the archive was written without memories.
  package let inventory: MemoryInventory?

  /// The name of its file, without the directory.
  package var fileName: String { String(path.split(separator: "/").last ?? "") }
  /// The start time of the backup, in Unix milliseconds.
  package var createdMilliseconds: UInt64 { header.createdMilliseconds }
  /// Whether the archive is full rather than incremental.
  package var isFull: Bool { header.isFull }
  package var isEncrypted: Bool { !recipients.isEmpty }

  package init(
    path: String, header: ArchiveHeader, link: ArchiveLink, bytes: UInt64,
    recipients: [ArchiveRecipient], inventory: MemoryInventory? = nil
  ) {
    self.path = path
    self.header = header
    self.link = link
    self.bytes = bytes
    self.recipients = recipients
    self.inventory = inventory
  }

  /// Reads the start and the end of an archive. Only a full read detects corruption in between.
  package init(path: String) throws {
    let file = try ArchiveInput(path)
    let (envelope, end) = try ArchiveSummary.readEnds(of: file, at: path)
    self.init(
      path: path, header: envelope.header,
      link: ArchiveLink(digest: file.digest.value, height: end.height), bytes: file.byteCount,
      recipients: envelope.keys.map(\.recipient), inventory: end.memories?.inventory)
  }

  /// Reads the whole file and verifies its checksums, which needs no secret.
  package func scrub(unless isCancelled: () -> Bool) throws {
    let file = try ArchiveInput(path)
    do {
      _ = try file.readEnvelope()
      while try !isCancelled() && !file.readPiece().isEnd {}
    } catch let fault as ArchiveFault {
      throw fault.at(path)
    }
  }

  /// Reads the memory gaps of the chain that ends here. They are not cached, as they can be large.
  package func gaps() throws -> MemoryGaps {
    guard let inventory, inventory.incompleteSpaces > 0 else { return MemoryGaps() }
    let end = try ArchiveSummary.readEnds(of: try ArchiveInput(path), at: path).end
    return end.memories?.gaps ?? MemoryGaps()
  }

  /// Reads the revision of the control state; 0 if there is none, or reading it requires
  /// decryption.
  package func controlRevision() throws -> UInt64 {
    if let origin = header.origin { return origin.control.revision }
    if isEncrypted {
      let end = try ArchiveSummary.readEnds(of: try ArchiveInput(path), at: path).end
      return end.memories?.controlRevision ?? 0
    }
    let reader = try ArchiveReader(path: path, secret: nil)
    // A node writes the control state directly after the genesis.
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

package import Configuration
internal import Crypto
internal import Primitives
internal import Wire

/// Writes an archive, of any size in little memory.
///
/// Every 8 MiB are made durable by themselves: one large sync at the end would have a node that
/// writes to the same disk wait for seconds. The file has its name once all is on disk; a crash
/// leaves a `.part` that the next writer in the directory removes.
package final class ArchiveWriter {
  /// Bytes between two syncs.
  package static let syncBytes: UInt64 = 8 << 20

  private let file: UnfinishedFile
  private let heading: ArchiveHeading
  private let waitBetween: () throws -> Void
  private let recipients: [ArchiveRecipient]
  private var sealing: StreamEncryptor?
  private var order: ArchiveOrder
  private let hasMemories: Bool
  private var digest: PieceDigest
  /// Records that fill no piece yet.
  private var pending: [UInt8] = []
  private var syncedByteCount: UInt64 = 0

  /// Begins an archive in a directory that exists.
  ///
  /// - Parameters:
  ///   - directory: where it is to be.
  ///   - heading: what it is.
  ///   - recipients: who can read it, at most 32; everybody when there is none.
  ///   - hasMemories: whether it takes keys and texts; it then needs a trailer to finish.
  ///   - afterSync: called after each sync; it may take its time, to leave the disk to others, or
  ///     throw, to give up.
  /// - Throws: what the disk says.
  package init(
    directory: String, heading: ArchiveHeading, recipients: [ArchiveRecipient] = [],
    hasMemories: Bool = false, waitBetween: @escaping () throws -> Void = {}
  ) throws {
    self.heading = heading
    self.waitBetween = waitBetween
    self.hasMemories = hasMemories
    let magic = hasMemories ? ArchiveForm.memoriesMagic : ArchiveForm.magic
    digest = PieceDigest(after: magic)
    order = ArchiveOrder(heading)
    let key = Entropy.digest()
    var streamHeader: [UInt8] = []
    if !recipients.isEmpty {
      let stream = StreamEncryptor(key: key)
      streamHeader = stream.header
      sealing = consume stream
    }
    let envelope = ArchiveEnvelope(
      heading: heading, keys: try ArchiveWriter.sealed(key, to: recipients),
      streamHeader: streamHeader)
    self.recipients = envelope.keys.map(\.recipient)
    // Another archive of the same second has its name: the file's time is for people.
    file = try UnfinishedFile(in: directory) { number in
      heading.fileName(milliseconds: heading.madeMilliseconds + 1_000 * number)
    }
    try file.write(magic)
    try file.write(digest.piece(envelope.encoded))
  }

  /// Adds a record; they come in the order that `ArchiveRecord` says. After an error nothing but
  /// `abandon` makes sense.
  package func append(_ record: ArchiveRecord) throws {
    do throws(ArchiveFault) { try order.take(record) } catch { throw error.at(file.path) }
    try record.forEachItem { kind, bytes in
      guard bytes.count <= ArchiveItem.bytesMax(ofKind: kind) else {
        throw ArchiveError(
          path: file.path, reason: "a record of kind \(kind) has \(bytes.count) bytes")
      }
      var head = WireWriter(capacity: 12)
      head.write(kind)
      head.writeVariable(UInt64(bytes.count))
      pending += head.bytes
      pending += bytes
      try writePieces()
    }
  }

  /// Ends the archive: when it returns, the file has its name and will keep it.
  package func finish(_ memories: MemoryTrailer? = nil) throws -> ArchiveMark {
    precondition(hasMemories == (memories != nil), "the trailer does not fit the format")
    do throws(ArchiveFault) { try order.checkEnd(memories?.inventory) } catch {
      throw error.at(file.path)
    }
    let end = ArchiveEnd(height: order.height, memories: memories).content
    guard end.count <= ArchiveForm.endBytesMax else {
      throw ArchiveError(path: file.path, reason: "too many spaces are missing to list them")
    }
    try write(pending, isLast: true)
    pending = []
    try file.write(digest.piece(end, isEnd: true))
    try file.finish()
    return ArchiveMark(
      path: file.path, heading: heading,
      link: ArchiveLink(digest: digest.value, height: order.height), bytes: file.byteCount,
      recipients: recipients, inventory: memories?.inventory)
  }

  /// Removes what there is; so does the end of the writer's life.
  package func abandon() { file.discard() }

  /// Writes records that fill pieces.
  private func writePieces() throws {
    var start = 0
    while pending.count - start >= ArchiveForm.recordBytes {
      try write(Array(pending[start..<(start + ArchiveForm.recordBytes)]), isLast: false)
      start += ArchiveForm.recordBytes
    }
    if start > 0 { pending.removeFirst(start) }
  }

  private func write(_ records: [UInt8], isLast: Bool) throws {
    var content = ArchiveForm.packed(records)
    if let sealed = sealing?.encrypt(content, authenticating: digest.bytes, isLast: isLast) {
      content = sealed
    }
    try file.write(digest.piece(content))
    guard file.byteCount - syncedByteCount >= ArchiveWriter.syncBytes else { return }
    try file.sync()
    syncedByteCount = file.byteCount
    try waitBetween()
  }

  private static func sealed(
    _ key: Digest, to recipients: [ArchiveRecipient]
  ) throws -> [(recipient: ArchiveRecipient, sealed: [UInt8])] {
    let recipients = Set(recipients).sorted()
    guard recipients.count <= ArchiveForm.recipientsMax else {
      throw ConfigurationError(
        source: "recipients", value: "a list of \(recipients.count)",
        reason: "expected \(ArchiveForm.recipientsMax) at most")
    }
    return try recipients.map { recipient in
      guard let sealed = BoxKey.encrypt(key.bytes, to: recipient.key) else {
        throw ConfigurationError(
          source: "recipients", value: recipient.text, reason: "it is not a valid public key")
      }
      return (recipient, sealed)
    }
  }
}

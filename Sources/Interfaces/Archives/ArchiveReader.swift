internal import Configuration
internal import Crypto
internal import Primitives
internal import Wire

/// Reads an archive record by record, in little memory.
///
/// What it gives is what was written, in this order; only after the last record is it known that
/// nothing is missing at the end.
final class ArchiveReader {
  /// What the archive says of itself.
  let heading: ArchiveHeading
  /// What the next archive names this one by; `nil` before the last record was read.
  private(set) var link: ArchiveLink?

  private let path: String
  private let file: ArchiveInput
  private var opening: StreamDecryptor?
  private let isSealed: Bool
  private var sawLast = false
  private var order: ArchiveOrder
  private var items = ArchiveItems()
  /// Items that were not given yet, from `start` on.
  private var buffer: [UInt8] = []
  private var start = 0

  /// Opens an archive; a sealed one with the secret of one of its recipients.
  init(path: String, secret: ArchiveSecret?) throws {
    self.path = path
    file = try ArchiveInput(path)
    do {
      let envelope = try file.readEnvelope()
      heading = envelope.heading
      order = ArchiveOrder(envelope.heading)
      isSealed = envelope.isSealed
      opening = envelope.isSealed ? try envelope.opening(secret) : nil
    } catch let fault as ArchiveFault {
      throw fault.at(path)
    }
  }

  /// The next record; `nil` behind the last one, once the archive has proven whole.
  func next() throws -> ArchiveRecord? {
    do {
      while link == nil {
        guard let item = try nextItem() else { return nil }
        let record: ArchiveRecord?
        do throws(WireError) {
          record = try items.take(item.kind, item.bytes)
        } catch {
          throw ArchiveFault("a record of kind \(item.kind) cannot be read: \(error)")
        }
        guard let record else { continue }
        try order.take(record)
        return record
      }
      return nil
    } catch let fault as ArchiveFault {
      throw fault.at(path)
    }
  }

  private func nextItem() throws -> (kind: UInt8, bytes: [UInt8])? {
    while true {
      do throws(WireError) {
        return try bufferedItem()
      } catch {
        guard error == .truncated else { throw ArchiveFault("a record exceeds the size limit") }
      }
      guard try fill() else { return nil }
    }
  }

  /// The next item when all of it is in the buffer; throws `truncated` otherwise.
  private func bufferedItem() throws(WireError) -> (kind: UInt8, bytes: [UInt8]) {
    let bytes = buffer
    let span = bytes.span.bytes
    var cursor = WireCursor(offset: start)
    let kind = try cursor.readUInt8(span)
    let item = try cursor.readBytes(span, limit: ArchiveItem.bytesMax(ofKind: kind))
    start = cursor.offset
    return (kind, item)
  }

  /// Reads the next piece into the buffer; false when it was the last one.
  private func fill() throws -> Bool {
    buffer.removeFirst(start)
    start = 0
    let context = file.digest.bytes
    let piece = try file.readPiece()
    guard !piece.isEnd else {
      try finish(piece.content)
      return false
    }
    guard !sawLast else { throw ArchiveFault("unexpected data after its last record") }
    do throws(WireError) {
      buffer += try ArchiveForm.unpacked(try opened(piece.content, beside: context))
    } catch {
      throw ArchiveFault("its records cannot be read: \(error)")
    }
    return true
  }

  private func opened(
    _ content: [UInt8], beside context: [UInt8]
  ) throws(WireError) -> [UInt8] {
    guard isSealed else { return content }
    guard let found = opening?.decrypt(content, authenticating: context) else {
      throw .invalid("they are not what was sealed")
    }
    sawLast = found.isLast
    return found.message
  }

  private func finish(_ content: [UInt8]) throws {
    guard buffer.isEmpty, items.isBetweenRecords, sawLast == isSealed else {
      throw ArchiveFault("its last record is incomplete")
    }
    let end = try ArchiveEnd(content, hasMemories: file.hasMemories)
    try order.checkEnd(end.memories?.inventory)
    guard end.height == order.height else {
      throw ArchiveFault("its trailer has a different height")
    }
    guard try file.isAtEnd() else { throw ArchiveFault("unexpected data after its trailer") }
    link = ArchiveLink(digest: file.digest.value, height: order.height)
  }
}

extension ArchiveEnvelope {
  /// What opens the records, for one of the recipients.
  fileprivate func opening(_ secret: ArchiveSecret?) throws -> StreamDecryptor {
    let names = keys.map(\.recipient.text).joined(separator: ", ")
    guard let secret else {
      throw ArchiveFault(
        "it is encrypted, and no secret key was given; its recipients are \(names)")
    }
    guard let entry = keys.first(where: { $0.recipient == secret.recipient }) else {
      throw ArchiveFault(
        "it is encrypted to other recipients: \(names); the secret key belongs to "
          + secret.recipient.text)
    }
    guard let bytes = secret.box.decrypt(entry.sealed), let key = Digest(bytes) else {
      throw ArchiveFault("its key cannot be decrypted: the backup was written incorrectly")
    }
    return StreamDecryptor(key: key, header: streamHeader)
  }
}

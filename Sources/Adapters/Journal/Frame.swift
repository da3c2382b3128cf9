package import Crypto
internal import Platform
package import Wire

/// The content of a frame: one or more items in a store's own encoding.
package protocol FramePayload: Sendable {
  /// The hash tag that separates this store's checksums from all others.
  static var tag: HashTag { get }

  /// The number of items, at least one.
  var itemCount: Int { get }

  /// Writes the payload.
  func encode(into writer: inout WireWriter)

  /// Reads a payload whose checksum is valid.
  init(itemCount: Int, from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError)
}

/// The sizes of frames.
package enum FrameLimits {
  /// Bytes before the payload.
  package static var headerBytes: Int { 48 }
  /// Bytes of the largest frame.
  package static var bytesMax: Int { 1_048_576 }
  /// Bytes that it takes in an encrypted file, with its parity.
  package static var storedBytesMax: Int {
    FrameSpacing.byteCount(usedBytes: bytesMax) + DiskBlock.byteCount
  }
}

/// A payload that is ready to be appended, so that its writer can first make room for it.
package struct EncodedPayload<Payload: FramePayload> {
  let bytes: [UInt8]
  let itemCount: Int

  package init(_ payload: Payload) {
    var writer = WireWriter()
    payload.encode(into: &writer)
    bytes = writer.bytes
    itemCount = payload.itemCount
    precondition(frameBytes <= FrameLimits.bytesMax, "a frame of \(frameBytes) bytes")
  }

  /// Bytes of its frame, with the padding.
  var frameBytes: Int { DiskBlock.roundUp(usedBytes) }

  var usedBytes: Int { FrameLimits.headerBytes + bytes.count }

  /// Bytes that its frame takes in a file, with its parity.
  package func frameBytes(in file: JournalFile) -> Int {
    (file.encrypted == nil ? frameBytes : FrameSpacing.byteCount(usedBytes: usedBytes))
      + DiskBlock.byteCount
  }
}

/// A valid frame that was found in a file.
package struct Frame<Payload: FramePayload> {
  /// The position in its chain, from 1.
  package let number: UInt64
  /// The content.
  package let payload: Payload
  let previous: Checksum
  let checksum: Checksum
  var byteCount: Int
  /// The right content of its one bad block, if it has one.
  var restored: (offset: Int, block: [UInt8])?
}

/// A finding that a crash does not explain: durable data is gone or changed.
package struct JournalDamage: Error, Hashable, Sendable, CustomStringConvertible {
  /// The file's name in its directory.
  package let file: String
  /// The position in the file, in bytes.
  package let offset: UInt64
  /// A description of the finding.
  package let finding: String

  package init(_ file: String, at offset: Int = 0, _ finding: String) {
    self.file = file
    self.offset = UInt64(offset)
    self.finding = finding
  }

  package var description: String { "\(file) at byte \(offset): \(finding)" }
}

package import Wire

/// A state sync request from a joining node, one per stream.
package enum SnapshotRequest: Hashable, Sendable {
  /// The height of the peer's snapshot.
  case offer
  /// The manifest of the snapshot at a height.
  case manifest(height: UInt64)
  /// One part of the snapshot at a height.
  case part(height: UInt64, index: UInt32)

  /// The longest encoded request, in bytes.
  package static let encodedBytesMax = 32
}

/// The response to a `SnapshotRequest`.
package enum SnapshotResponse: Hashable, Sendable {
  /// The peer has no snapshot, or not the requested one.
  case notFound
  /// The peer has a snapshot at this height.
  case offer(height: UInt64)
  /// An encoded manifest.
  case manifest([UInt8])
  /// An encoded part.
  case part([UInt8])

  /// The longest encoded response, in bytes.
  package static let encodedBytesMax = SnapshotLimits.manifestBytesMax + 16
}

extension SnapshotRequest: WireCodable {
  package func encode(into writer: inout WireWriter) {
    switch self {
    case .offer: writer.write(UInt8(1))
    case .manifest(let height):
      writer.write(UInt8(2))
      writer.writeVariable(height)
    case .part(let height, let index):
      writer.write(UInt8(3))
      writer.writeVariable(height)
      writer.writeVariable(UInt64(index))
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let tag = try cursor.readUInt8(span)
    switch tag {
    case 1: self = .offer
    case 2: self = .manifest(height: try cursor.readVariable(span))
    case 3:
      let height = try cursor.readVariable(span)
      let limit = UInt64(1) << UInt64(SnapshotLimits.depthMax)
      let index = try cursor.readVariable(span, limit: limit - 1)
      self = .part(height: height, index: UInt32(index))
    // open set: tags of later versions
    default: throw .unknownTag(tag)
    }
  }
}

extension SnapshotResponse: WireCodable {
  package func encode(into writer: inout WireWriter) {
    switch self {
    case .notFound: writer.write(UInt8(0))
    case .offer(let height):
      writer.write(UInt8(1))
      writer.writeVariable(height)
    case .manifest(let bytes):
      writer.write(UInt8(2))
      writer.writeBytes(bytes)
    case .part(let bytes):
      writer.write(UInt8(3))
      writer.writeBytes(bytes)
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let tag = try cursor.readUInt8(span)
    switch tag {
    case 0: self = .notFound
    case 1: self = .offer(height: try cursor.readVariable(span))
    case 2:
      self = .manifest(try cursor.readBytes(span, limit: SnapshotLimits.manifestBytesMax))
    case 3: self = .part(try cursor.readBytes(span, limit: SnapshotLimits.partBytesMax))
    // open set: tags of later versions
    default: throw .unknownTag(tag)
    }
  }
}

internal import Primitives

/// The leading chunks of forwarded requests that exceed a frame, by a random name.
struct ForwardedUploads {
  /// The pseudo-methods of a leading chunk, and of the last.
  static let methods = (more: "CHUNK", last: "LAST")
  static let chunkBytes = 1 << 20
  private static let bytesMax = 96 << 20
  private static let lifetime = TimeSpan.seconds(15)

  private var uploads: [String: (bytes: [UInt8], expires: Instant)] = [:]

  var isEmpty: Bool { uploads.isEmpty }

  /// Adds a chunk, or drops the upload if an earlier one is gone or there is no room.
  mutating func append(_ chunk: ArraySlice<UInt8>, to name: String, at offset: Int?, _ now: Instant)
    -> Bool
  {
    let usedBytes = uploads.values.reduce(0) { $0 + max($1.bytes.count, Self.chunkBytes) }
    var bytes = take(name)
    guard bytes.count == offset, usedBytes + chunk.count <= Self.bytesMax else { return false }
    bytes += chunk
    uploads[name] = (bytes, now + Self.lifetime)
    return true
  }

  mutating func take(_ name: String) -> [UInt8] { uploads.removeValue(forKey: name)?.bytes ?? [] }

  mutating func expire(at now: Instant) { uploads = uploads.filter { $0.value.expires > now } }
}

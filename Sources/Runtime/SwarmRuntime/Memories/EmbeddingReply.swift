internal import JSONText
internal import TextSearch

/// The parser of embedding responses in OpenAI's format.
package enum EmbeddingReply {
  /// The dimension of stored vectors; longer ones are folded.
  private static let width = 384

  /// Parses `count` vectors in input order, and returns them with their original dimension.
  package static func vectors(
    _ body: [UInt8], count: Int
  ) throws -> (vectors: [[Int8]], dimensions: Int) {
    var limits = JSONLimits()
    limits.bytesMax = max(limits.bytesMax, body.count)
    limits.membersMax = 1 << 20
    let data = try JSONValue.parse(body, limits: limits)["data"]?.array ?? []
    var vectors = [[Int8]?](repeating: nil, count: count)
    let dimensions = data.first?["embedding"]?.array?.count ?? 0
    for (offset, entry) in data.enumerated() {
      let index = Int(clamping: entry["index"]?.integer ?? Int64(offset))
      guard vectors.indices.contains(index) else { continue }
      let list = entry["embedding"]?.array ?? []
      let numbers = list.compactMap { Float(String(decoding: $0.compact, as: UTF8.self)) }
      guard list.count == dimensions, numbers.count == dimensions else { continue }
      vectors[index] = TextVector(scaling: folded(numbers))?.components
    }
    let valid = vectors.compactMap(\.self)
    guard valid.count == count else {
      throw EmbeddingFault(reason: "\(valid.count) vectors for \(count) texts")
    }
    return (valid, dimensions)
  }

  /// Reduces a vector to `width` by adding the excess components with pseudorandom signs, which
  /// roughly preserves angles.
  private static func folded(_ numbers: [Float]) -> [Float] {
    var folded = [Float](repeating: 0, count: width)
    for (offset, number) in numbers.enumerated() {
      // A multiplicative hash, so the signs are the same on every machine; the wraparound is
      // intended.
      let isPositive = offset < width || (UInt64(offset) &* 0x9e37_79b9_7f4a_7c15) >> 40 & 1 == 0
      folded[offset % width] += isPositive ? number : -number
    }
    return folded
  }
}

/// A failed request to the embedding server, or an unusable response.
package struct EmbeddingFault: Error, CustomStringConvertible {
  let reason: String
  /// The HTTP status, if that was the fault.
  let status: Int?
  /// The delay that the server asks for in `Retry-After`.
  let retryAfterSeconds: UInt64?

  package init(reason: String, status: Int? = nil, retryAfterSeconds: UInt64? = nil) {
    self.reason = reason
    self.status = status
    self.retryAfterSeconds = retryAfterSeconds
  }

  package var description: String { reason }
}

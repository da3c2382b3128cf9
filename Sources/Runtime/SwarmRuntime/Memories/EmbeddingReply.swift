internal import JSONText
internal import TextSearch

/// What a server says that texts mean, in OpenAI's form.
package enum EmbeddingReply {
  /// How many numbers vectors have here; longer ones are folded.
  private static let width = 384

  /// Reads the vectors of so many texts, in their order, and how many dimensions they had.
  package static func vectors(
    _ body: [UInt8], count: Int
  ) throws -> (vectors: [[Int8]], dimensions: Int) {
    var limits = JSONLimits()
    limits.bytesMax = max(limits.bytesMax, body.count)
    limits.membersMax = 1 << 20
    let data = try JSONValue.parse(body, limits: limits)["data"]?.array ?? []
    var vectors = [[Int8]?](repeating: nil, count: count)
    let dimensions = data.first?["embedding"]?.array?.count ?? 0
    for (place, entry) in data.enumerated() {
      let index = Int(clamping: entry["index"]?.integer ?? Int64(place))
      guard vectors.indices.contains(index) else { continue }
      let list = entry["embedding"]?.array ?? []
      let numbers = list.compactMap { Float(String(decoding: $0.compact, as: UTF8.self)) }
      guard list.count == dimensions, numbers.count == dimensions else { continue }
      vectors[index] = TextVector(scaling: folded(numbers))?.components
    }
    let whole = vectors.compactMap(\.self)
    guard whole.count == count else {
      throw EmbeddingFault(reason: "\(whole.count) vectors for \(count) texts")
    }
    return (whole, dimensions)
  }

  /// Brings a vector to the width of ours: what is beyond it is added with changing signs, which
  /// leaves angles about as they are.
  private static func folded(_ numbers: [Float]) -> [Float] {
    var folded = [Float](repeating: 0, count: width)
    for (place, number) in numbers.enumerated() {
      // The signs of a fixed sequence, the same on every machine; that it wraps is what mixes it.
      let isPlus = place < width || (UInt64(place) &* 0x9e37_79b9_7f4a_7c15) >> 40 & 1 == 0
      folded[place % width] += isPlus ? number : -number
    }
    return folded
  }
}

/// An answer of a server that is of no use.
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

  /// Why.
  package var description: String { reason }
}

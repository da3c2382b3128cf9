package import Records
internal import Wire

/// A run of final blocks that fits in one message: linked, within one epoch, and ending in a
/// certified block.
package struct FinalSegment: Hashable, Sendable {
  /// The blocks, followed by any descendants past the epoch's end that finalize them.
  package let blocks: [Block]
  /// The certificate that finalizes the last one.
  package let certificate: Certificate

  /// The message bytes reserved for the certificate.
  private static let certificateBytesMax = 1 << 13

  /// Selects blocks up to the last certified one among the first `count` that fit in a message, or
  /// else up to the first certified one; `nil` if none is certified.
  ///
  /// One certificate can finalize more blocks than fit in a message. The segment then has the
  /// highest ones, and the receiver requests the rest by hash.
  package init?(_ final: some Sequence<FinalizedBlock>, count: Int) {
    let capacity = FinalityMessage.bytesMax - FinalSegment.certificateBytesMax
    var blocks: [Block] = []
    var byteCount = 0
    var end: (count: Int, byteCount: Int, final: FinalizedBlock)?
    for next in final {
      if let first = blocks.first, next.block.header.epoch != first.header.epoch { break }
      if end != nil, blocks.count >= count { break }
      blocks.append(next.block)
      byteCount += next.block.encoded.count
      guard next.certificate != nil else { continue }
      let total = next.descendants.reduce(byteCount) { $0 + $1.encoded.count }
      if end != nil, total > capacity { break }
      end = (blocks.count, total, next)
    }
    guard let end, let certificate = end.final.certificate else { return nil }
    var selection = blocks.prefix(end.count)
    var remainingBytes = end.byteCount
    while remainingBytes > capacity, selection.count > 1 {
      remainingBytes -= selection.removeFirst().encoded.count
    }
    self.blocks = selection + end.final.descendants
    self.certificate = certificate
  }
}

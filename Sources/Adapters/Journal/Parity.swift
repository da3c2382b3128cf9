package import Platform

/// The block after a frame: the XOR of the frame's blocks, which can restore any one of them.
enum Parity {
  /// The bit of a frame's length that marks it as having parity. A stored frame may lack it.
  static let flag: UInt32 = 1 << 30

  /// The XOR of some blocks.
  static func of(_ file: [UInt8], _ range: Range<Int>) -> [UInt8] {
    var sum = [UInt8](repeating: 0, count: DiskBlock.byteCount)
    for start in stride(from: range.lowerBound, to: range.upperBound, by: DiskBlock.byteCount) {
      add(file.dropFirst(start).prefix(sum.count), to: &sum)
    }
    return sum
  }

  static func add(_ bytes: ArraySlice<UInt8>, to sum: inout [UInt8]) {
    precondition(bytes.count <= sum.count, "\(bytes.count) bytes for \(sum.count)")
    bytes.withUnsafeBufferPointer { bytes in
      sum.withUnsafeMutableBufferPointer { sum in
        for index in bytes.indices { sum[index] ^= bytes[index] }
      }
    }
  }
}

/// A torn or corrupt block whose content has been restored.
package struct RestorableBlock: Hashable, Sendable, CustomStringConvertible {
  /// The number of its frame; zero for a file's header.
  package let frame: UInt64
  let file: String
  let offset: Int
  package let block: [UInt8]

  package var description: String {
    let part = frame == 0 ? "the header" : "a block of frame \(frame)"
    return "\(file) at byte \(offset): \(part) is corrupt, but can be restored"
  }

  /// Writes the restored block durably.
  package func repair(in directory: Directory) throws(IOError) {
    try BlockWriter().commit(block, to: JournalFile(file, in: directory, .durable), at: offset)
  }
}

internal import Glibc

/// The unit of direct writes: a page of the kernel and a sector of most disks.
package enum DiskBlock {
  /// Bytes of a block.
  package static var byteCount: Int { 4_096 }

  /// Rounds up to a multiple of a block.
  package static func roundUp(_ count: Int) -> Int {
    (count + byteCount - 1) / byteCount * byteCount
  }
}

/// Block-aligned memory, as direct writes require.
///
/// Safe: one thread at a time fills and writes it. The memory lives from `init` to `deinit`.
package final class AlignedBuffer: @unchecked Sendable {
  package let byteCount: Int
  package let start: UnsafeMutableRawPointer

  /// Maps zeros, which take no RAM until they are overwritten.
  package init(byteCount: Int) {
    self.byteCount = byteCount
    guard
      let pages = unsafe mmap(
        nil, byteCount, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0),
      unsafe pages != MAP_FAILED
    else { preconditionFailure("mmap of \(byteCount) bytes failed with \(errno)") }
    start = unsafe pages
  }

  deinit { unsafe munmap(start, byteCount) }

  /// Copies bytes to the beginning.
  package func fill(_ bytes: ArraySlice<UInt8>) {
    precondition(bytes.count <= byteCount, "\(bytes.count) bytes for \(byteCount)")
    let target = unsafe UnsafeMutableRawBufferPointer(start: start, count: byteCount)
    bytes.withUnsafeBytes { unsafe target.copyMemory(from: $0) }
  }

  /// Copies bytes to the beginning.
  package func fill(_ bytes: [UInt8]) { fill(bytes[...]) }
}

internal import Glibc

enum ContentChange {
  case write([UInt8], at: Int)
  case resize(Int)
}

/// The bytes of a file, without its zero pages. Copies share their storage.
struct SparseBytes {
  /// The unit that a power loss keeps or drops as a whole.
  private static let sectorBytes = 512
  private static let pageBytes = 4_096
  private static let zeros = [UInt8](repeating: 0, count: pageBytes)

  private(set) var count = 0
  private var pages: [[UInt8]?] = []

  static func isZero(_ bytes: ArraySlice<UInt8>) -> Bool {
    bytes.withUnsafeBufferPointer { bytes in
      guard let start = bytes.baseAddress, !bytes.isEmpty else { return true }
      return start[0] == 0 && memcmp(start, start + 1, bytes.count - 1) == 0
    }
  }

  /// Fills a buffer up to the end of the file, and returns the byte count.
  func read(into bytes: UnsafeMutableRawBufferPointer, at offset: Int) -> Int {
    let range = (offset..<offset + bytes.count).clamped(to: 0..<count)
    Self.split(range, by: Self.pageBytes) { part in
      let (index, start) = part.lowerBound.quotientAndRemainder(dividingBy: Self.pageBytes)
      (pages[index] ?? Self.zeros)[start..<start + part.count].withUnsafeBytes {
        UnsafeMutableRawBufferPointer(rebasing: bytes[(part.lowerBound - offset)...]).copyMemory(
          from: $0)
      }
    }
    return range.count
  }

  /// A byte, which is zero beyond the end.
  subscript(offset: Int) -> UInt8 {
    get { offset < count ? pages[offset / Self.pageBytes]?[offset % Self.pageBytes] ?? 0 : 0 }
    set { if offset < count { write([newValue], at: offset) } }
  }

  mutating func apply(_ change: ContentChange) {
    switch change {
    case .write(let bytes, let offset):
      Self.split(offset..<offset + bytes.count, by: Self.pageBytes) {
        write(bytes[$0.lowerBound - offset..<$0.upperBound - offset], at: $0.lowerBound)
      }
    case .resize(let size):
      write(Self.zeros[(size % Self.pageBytes)...], at: size)
      pages.removeSubrange((size / Self.pageBytes + 1)...)
      count = size
    }
  }

  /// Applies those sectors of a change that `keeps` selects.
  mutating func apply(_ change: ContentChange, keeps: () -> Bool) {
    guard case .write(let bytes, let offset) = change else { return keeps() ? apply(change) : () }
    Self.split(offset..<offset + bytes.count, by: Self.sectorBytes) {
      if keeps() {
        write(bytes[$0.lowerBound - offset..<$0.upperBound - offset], at: $0.lowerBound)
      }
    }
  }

  /// Writes within one page.
  private mutating func write(_ bytes: ArraySlice<UInt8>, at offset: Int) {
    let (index, start) = offset.quotientAndRemainder(dividingBy: Self.pageBytes)
    pages += repeatElement(nil, count: max(0, index + 1 - pages.count))
    count = max(count, offset + bytes.count)
    if pages[index] == nil, Self.isZero(bytes) { return }
    var page = pages[index].take() ?? Self.zeros
    page.withUnsafeMutableBytes { page in
      bytes.withUnsafeBytes {
        UnsafeMutableRawBufferPointer(rebasing: page[start...]).copyMemory(from: $0)
      }
    }
    pages[index] = page
  }

  /// Visits the parts of a range that lie in one unit each.
  private static func split(_ range: Range<Int>, by unit: Int, _ visit: (Range<Int>) -> Void) {
    var start = range.lowerBound
    while start < range.upperBound {
      let end = min(range.upperBound, (start / unit + 1) * unit)
      visit(start..<end)
      start = end
    }
  }
}

internal import Glibc

enum ContentChange {
  case write([SparseBytes.Fragment])
  case resize(Int)
}

/// The bytes of a file, without its zero pages. Copies share their storage.
struct SparseBytes {
  /// The part of a write that lies in one page. If it fills the page it becomes that page, so the
  /// cached and the durable content share one copy.
  struct Fragment {
    let offset: Int
    let bytes: [UInt8]
    let isZero: Bool
  }

  /// The unit that a power loss keeps or drops as a whole.
  private static let sectorBytes = 512
  private static let pageBytes = 4_096
  private static let zeros = [UInt8](repeating: 0, count: pageBytes)

  private(set) var count = 0
  private var pages: [[UInt8]?] = []

  /// Copies the bytes of a write.
  static func fragments(of bytes: UnsafeRawBufferPointer, at offset: Int) -> [Fragment] {
    var fragments: [Fragment] = []
    split(offset..<offset + bytes.count, by: pageBytes) { range in
      let part = UnsafeRawBufferPointer(
        rebasing: bytes[range.lowerBound - offset..<range.upperBound - offset])
      let isZero = isZero(part)
      let isZeroPage = isZero && part.count == pageBytes
      fragments.append(
        Fragment(offset: range.lowerBound, bytes: isZeroPage ? zeros : Array(part), isZero: isZero))
    }
    return fragments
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
    case .write(let fragments):
      for fragment in fragments { write(fragment) }
    case .resize(let size):
      write(Self.zeros[(size % Self.pageBytes)...], at: size)
      pages.removeSubrange((size / Self.pageBytes + 1)...)
      count = size
    }
  }

  /// Applies those sectors of a change that `keeps` selects.
  mutating func apply(_ change: ContentChange, keeps: () -> Bool) {
    guard case .write(let fragments) = change else { return keeps() ? apply(change) : () }
    for fragment in fragments {
      let offset = fragment.offset
      Self.split(offset..<offset + fragment.bytes.count, by: Self.sectorBytes) {
        if keeps() {
          write(fragment.bytes[$0.lowerBound - offset..<$0.upperBound - offset], at: $0.lowerBound)
        }
      }
    }
  }

  private mutating func write(_ fragment: Fragment) {
    guard fragment.bytes.count == Self.pageBytes else {
      return write(fragment.bytes[...], at: fragment.offset)
    }
    extend(toCover: fragment.offset..<fragment.offset + Self.pageBytes)
    pages[fragment.offset / Self.pageBytes] = fragment.isZero ? nil : fragment.bytes
  }

  /// Writes within one page.
  private mutating func write(_ bytes: ArraySlice<UInt8>, at offset: Int) {
    let (index, start) = offset.quotientAndRemainder(dividingBy: Self.pageBytes)
    extend(toCover: offset..<offset + bytes.count)
    if pages[index] == nil, bytes.withUnsafeBytes(Self.isZero) { return }
    var page = pages[index].take() ?? Self.zeros
    page.withUnsafeMutableBytes { page in
      bytes.withUnsafeBytes {
        UnsafeMutableRawBufferPointer(rebasing: page[start...]).copyMemory(from: $0)
      }
    }
    pages[index] = page
  }

  /// Grows the file for a range within one page.
  private mutating func extend(toCover range: Range<Int>) {
    pages += repeatElement(nil, count: max(0, range.lowerBound / Self.pageBytes + 1 - pages.count))
    count = max(count, range.upperBound)
  }

  private static func isZero(_ bytes: UnsafeRawBufferPointer) -> Bool {
    guard let start = bytes.baseAddress, !bytes.isEmpty else { return true }
    return bytes[0] == 0 && memcmp(start, start + 1, bytes.count - 1) == 0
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

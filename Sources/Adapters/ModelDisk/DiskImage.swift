internal import Platform
internal import Primitives

/// The bytes of a file, without its zero sectors. Copies share their storage.
struct SparseBytes {
  /// The unit that a power loss keeps or drops as a whole.
  static let sectorBytes = 512
  private static let zeros = [UInt8](repeating: 0, count: sectorBytes)

  private(set) var count = 0
  private var sectors: [Int: [UInt8]] = [:]

  /// The parts of a range that lie in one sector each.
  static func split(_ range: Range<Int>) -> [Range<Int>] {
    stride(
      from: range.lowerBound / sectorBytes * sectorBytes, to: range.upperBound, by: sectorBytes
    ).map { ($0..<$0 + sectorBytes).clamped(to: range) }
  }

  func read(_ range: Range<Int>) -> [UInt8] {
    Self.split(range.clamped(to: 0..<count)).reduce(into: []) { bytes, part in
      let (index, start) = part.lowerBound.quotientAndRemainder(dividingBy: Self.sectorBytes)
      bytes += (sectors[index] ?? Self.zeros)[start..<start + part.count]
    }
  }

  /// Applies a change, or those of its sectors that `keeps` selects.
  mutating func apply(_ change: ContentChange, keeps: () -> Bool = { true }) {
    switch change {
    case .write(let bytes, let offset):
      for part in Self.split(offset..<offset + bytes.count) where keeps() {
        let (index, start) = part.lowerBound.quotientAndRemainder(dividingBy: Self.sectorBytes)
        var sector = sectors[index] ?? Self.zeros
        sector[start..<start + part.count] = bytes[(part.lowerBound - offset)...].prefix(
          part.count)
        sectors[index] = sector == Self.zeros ? nil : sector
        count = max(count, part.upperBound)
      }
    case .resize(let size):
      guard keeps() else { return }
      apply(.write(Self.zeros, at: size))
      (sectors, count) = (sectors.filter { $0.key * Self.sectorBytes < size }, size)
    }
  }
}

enum ContentChange {
  case write([UInt8], at: Int)
  case resize(Int)
}

/// A file or directory, with its cached and its durable state.
struct Inode {
  let kind: FileStatus.Kind
  let mode: UInt32
  var content = (cached: SparseBytes(), durable: SparseBytes())
  var dirty: [ContentChange] = []
  var entries: (cached: [String: Int], durable: [String: Int]) = ([:], [:])
}

/// The whole state of a `ModelDisk`. Inode 0 is its root.
struct DiskImage {
  typealias Entry = (directory: Int, name: String, inode: Int?)

  var inodes = [Inode(kind: .directory, mode: 0o700)]
  /// The unsynced directory changes, in order. Each is atomic.
  private var dirty: [[Entry]] = []

  mutating func set(_ entries: Entry...) {
    for entry in entries { inodes[entry.directory].entries.cached[entry.name] = entry.inode }
    dirty.append(entries)
  }

  mutating func apply(_ change: ContentChange, to inode: Int) {
    inodes[inode].content.cached.apply(change)
    inodes[inode].dirty.append(change)
  }

  mutating func sync(_ inode: Int) {
    for change in exchange(&inodes[inode].dirty, with: []) {
      inodes[inode].content.durable.apply(change)
    }
    guard let last = dirty.lastIndex(where: { $0.contains { $0.directory == inode } }) else {
      return
    }
    commit(last)
  }

  /// Drops the caches. Each dirty sector and directory change survives if `keeps` returns true.
  mutating func losePower(keeps: () -> Bool) {
    for index in dirty.indices where keeps() { commit(index) }
    dirty = []
    for index in inodes.indices {
      for change in exchange(&inodes[index].dirty, with: []) {
        inodes[index].content.durable.apply(change, keeps: keeps)
      }
      inodes[index].content.cached = inodes[index].content.durable
      inodes[index].entries.cached = inodes[index].entries.durable
    }
  }

  /// Makes a change durable, after the earlier ones in its directories.
  private mutating func commit(_ index: Int) {
    let entries = exchange(&dirty[index], with: [])
    let directories = entries.map(\.directory)
    for earlier in 0..<index
    where dirty[earlier].contains(where: { directories.contains($0.directory) }) { commit(earlier) }
    for entry in entries { inodes[entry.directory].entries.durable[entry.name] = entry.inode }
  }
}

internal import Platform
internal import Primitives

/// A file or directory, with its cached and its durable state.
struct Inode {
  let kind: FileStatus.Kind
  let mode: UInt32
  var content = (cached: SparseBytes(), durable: SparseBytes())
  var dirty: [(serial: Int, change: ContentChange)] = []
  var lastWrite: (serial: Int, range: Range<Int>)?
  var openCount = 0
  /// The last byte that a fault has changed.
  var flip: (offset: Int, value: UInt8)?
  var entries: (cached: [String: Int], durable: [String: Int]) = ([:], [:])
}

/// The whole state of a `ModelDisk`. Inode 0 is its root.
struct DiskImage {
  typealias Entry = (directory: Int, name: String, inode: Int?)

  var inodes = [Inode(kind: .directory, mode: 0o700)]
  /// The unsynced directory changes, in order. Each is atomic.
  private var dirty: [[Entry]] = []
  /// The number of changes to contents so far.
  private(set) var serial = 0
  private var nameChangeCount = 0

  mutating func set(_ entries: Entry...) {
    for entry in entries { inodes[entry.directory].entries.cached[entry.name] = entry.inode }
    dirty.append(entries)
    nameChangeCount += 1
    if nameChangeCount.isMultiple(of: 256) { freeOrphans() }
  }

  mutating func apply(_ change: ContentChange, to inode: Int) {
    inodes[inode].content.cached.apply(change)
    serial += 1
    inodes[inode].dirty.append((serial, change))
    guard case .write(let fragments) = change, let first = fragments.first,
      let last = fragments.last, !fragments.allSatisfy(\.isZero)
    else { return }
    inodes[inode].lastWrite = (serial, first.offset..<last.offset + last.bytes.count)
  }

  /// Makes a directory's entries durable, or a file's changes up to a serial number.
  mutating func sync(_ inode: Int, through serial: Int) {
    let changes = exchange(&inodes[inode].dirty, with: [])
    for entry in changes where entry.serial <= serial {
      inodes[inode].content.durable.apply(entry.change)
    }
    inodes[inode].dirty = changes.filter { $0.serial > serial }
    guard let last = dirty.lastIndex(where: { $0.contains { $0.directory == inode } }) else {
      return
    }
    commit(last)
    dirty.removeAll(where: \.isEmpty)
  }

  /// Drops the caches of a directory tree. Each dirty sector and directory change survives if
  /// `keeps` returns true.
  mutating func losePower(below root: Int = 0, keeps: () -> Bool) {
    let affected = reachable(from: [root])
    let changes = dirty.indices.filter { dirty[$0].contains { affected.contains($0.directory) } }
    for index in changes where keeps() { commit(index) }
    for index in changes { dirty[index] = [] }
    for index in affected.sorted() {
      for (_, change) in exchange(&inodes[index].dirty, with: []) {
        inodes[index].content.durable.apply(change, keeps: keeps)
      }
      inodes[index].content.cached = inodes[index].content.durable
      inodes[index].entries.cached = inodes[index].entries.durable
    }
  }

  /// The inodes that have a name below some directories, now or after a power loss.
  private func reachable(from roots: [Int]) -> Set<Int> {
    var found = Set<Int>()
    var pending = roots
    let unsynced = Dictionary(grouping: dirty.joined(), by: \.directory)
    while let inode = pending.popLast() {
      guard found.insert(inode).inserted else { continue }
      pending += inodes[inode].entries.durable.values
      pending += unsynced[inode]?.compactMap(\.inode) ?? []
    }
    return found
  }

  private mutating func freeOrphans() {
    let live = reachable(from: [0] + inodes.indices.filter { inodes[$0].openCount > 0 })
    for index in inodes.indices where !live.contains(index) {
      inodes[index] = Inode(kind: .regular, mode: 0)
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

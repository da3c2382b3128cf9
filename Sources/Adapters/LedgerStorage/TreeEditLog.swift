internal import Journal
internal import Merkle
internal import Platform

/// The edits since a `TreeFile` was written, in an unlinked scratch file that is never synced:
/// startup reads them from the database.
final class TreeEditLog: TrieEditLog {
  /// The number of edits per write. This many written edits also stay in memory, because a failed
  /// append to an encrypted file can corrupt the preceding block.
  private static let chunkCount = 4_096
  /// The edits that stay in memory, in 18 MB. Reading one back costs a system call.
  private static let cachedMax = 262_144

  private struct State {
    var file: StoredFile?
    /// The latest edits, including all unwritten ones.
    var recent: [TrieEdit] = []
    /// The earliest edits, in chunks. They are read most, since each stays in use until the next
    /// file.
    var cache: [[TrieEdit]] = []
    var cachedCount = 0
    var count = 0
    var writtenCount = 0
    var hasFailed = false
  }

  private let directory: String
  /// The index, whose slots have the first numbers.
  private let base: TreeIndexFile?
  private let state = Lock(State())

  init(in directory: String, after index: TreeIndexFile?) {
    self.directory = directory
    base = index
  }

  private var baseCount: Int { base?.slotCount ?? 0 }

  /// The file's path until it is unlinked.
  static func path(in directory: String) -> String { "\(directory)/rows.edits.new" }

  var count: Int { state.withLock { $0.count } }

  func append(_ edits: [TrieEdit]) -> UInt32? {
    state.withLock { state in
      guard !state.hasFailed, baseCount + state.count + edits.count <= UInt32.max else {
        return nil
      }
      for edit in edits.prefix(state.cachedCount == state.count ? Self.cachedMax - state.count : 0)
      {
        if state.cachedCount.isMultiple(of: Self.chunkCount) {
          state.cache.append([])
          state.cache[state.cache.count - 1].reserveCapacity(Self.chunkCount)
        }
        state.cache[state.cache.count - 1].append(edit)
        state.cachedCount += 1
      }
      state.recent += edits
      state.count += edits.count
      if state.count - state.writtenCount >= Self.chunkCount {
        // Whatever the error, the tree keeps its edits in memory until the next file.
        state.hasFailed = (try? write(&state)) != true
      }
      return UInt32(baseCount + state.count - edits.count)
    }
  }

  func edit(at number: UInt32) throws(TrieFileError) -> TrieEdit {
    let index = Int(number) - baseCount
    if index < 0, let slot = try base?.slots(at: Int(number)..<Int(number) + 1),
      let edit = TreeChanges.first(in: slot)
    {
      return edit
    }
    let (recent, file) = state.withLock { state -> (TrieEdit?, StoredFile?) in
      if (0..<state.cachedCount).contains(index) {
        return (state.cache[index / Self.chunkCount][index % Self.chunkCount], nil)
      }
      let offset = index - (state.count - state.recent.count)
      return (offset >= 0 ? state.recent[offset] : nil, state.file)
    }
    if let recent { return recent }
    let size = TreeChanges.byteCount
    guard let edit = file?.read(at: index * size, count: size).flatMap(TreeChanges.first)
    else {
      throw TrieFileError("the scratch file in \(directory) cannot be read")
    }
    return edit
  }

  /// Returns false if the disk is nearly full.
  private func write(_ state: inout State) throws(IOError) -> Bool {
    let bytes = TreeChanges.encode(
      state.recent.suffix(state.count - state.writtenCount), isPadded: true)
    guard DiskSpace(of: directory).bytes >= TreeFile.freeBytesMin + UInt64(bytes.count) else {
      return false
    }
    if state.file == nil {
      state.file = try StoredFile(path: Self.path(in: directory), isNew: true)
      try Files.removeIfPresent(Self.path(in: directory))
    }
    try state.file?.append(bytes, at: state.writtenCount * TreeChanges.byteCount)
    (state.recent, state.writtenCount) = (state.recent.suffix(Self.chunkCount), state.count)
    return true
  }
}

internal import Database
internal import Glibc
internal import Platform

/// Erasure support for the corrupt databases that repairs have set aside.
///
/// Rows cannot be deleted reliably from a corrupt file. So the file is kept until a memory or space
/// that it contains is deleted, and is then removed entirely; its readable rows were salvaged
/// earlier. Its ids are found by searching its bytes for record headers, which needs no intact
/// page.
struct SetAsideFiles {
  /// Bytes that are searched at once.
  private static let chunkBytes = 1 << 20
  /// Bytes around a match that hold its record header and both ids.
  private static let overlapBytes = 64

  private struct File {
    let kind: MemoryFile
    let path: String
    /// Hashes of the memories and spaces in it; read at the first deletion.
    var ids: Set<UInt64>?
  }

  private let directory: String
  private var files: [File]

  init(directory: String) {
    self.directory = directory
    files = MemoryFile.allCases.flatMap { kind in
      Quarantine.paths(of: kind.rawValue, in: directory).map { File(kind: kind, path: $0) }
    }
  }

  /// Removes, durably, every file that contains one of these memories or spaces.
  mutating func remove(containing ids: [[UInt8]]) throws(IOError) {
    for index in files.indices.reversed() {
      let file = files[index]
      let contained = file.ids ?? SetAsideFiles.ids(in: file)
      files[index].ids = contained
      // An unreadable file may contain anything.
      guard
        contained.map({ contained in ids.contains { contained.contains(Self.key($0[...])) } })
          ?? true
      else { continue }
      try SQLiteFile(path: file.path).remove()
      files.remove(at: index)
    }
  }

  /// Hashes a 16-byte id. A collision only removes a file earlier than necessary.
  private static func key(_ id: ArraySlice<UInt8>) -> UInt64 {
    // FNV-1a, which is meant to wrap.
    id.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
  }

  private static func ids(in file: File) -> Set<UInt64>? {
    // A page that fails authentication cannot be searched, yet the key still decrypts most of it.
    guard (try? SQLiteFile(path: file.path).isEncrypted) == false else { return nil }
    var ids: Set<UInt64> = []
    for path in [file.path, file.path + "-wal"] where Files.exists(path) {
      // The caller treats a file that cannot be read as one that contains everything.
      guard let source = try? DiskFile(reading: path) else { return nil }
      for offset in stride(from: 0, to: Int(Files.byteCount(of: path)), by: chunkBytes) {
        // As above.
        guard let chunk = try? source.read(at: offset, upTo: chunkBytes + overlapBytes) else {
          return nil
        }
        search(chunk, file.kind, into: &ids)
      }
    }
    return ids
  }

  /// Finds records by the serial types that follow the length of their header
  /// (sqlite.org/fileformat2.html, 2.1): 0 is NULL, 44 a blob of 16 bytes, 76 one of 32.
  private static func search(
    _ bytes: [UInt8], _ kind: MemoryFile, into ids: inout Set<UInt64>
  ) {
    let (types, idCount): ([UInt8], Int) = kind == .texts ? ([0, 44, 44], 2) : ([44, 76], 1)
    let count = bytes.count
    var start = 1
    while start < count {
      let match = bytes.withUnsafeBytes { (buffer) -> Int? in
        guard let base = buffer.baseAddress else { return nil }
        let found = unsafe memchr(base + start, 44, count - start)
        return found.map { base.distance(to: UnsafeRawPointer($0)) }
      }
      guard let match else { return }
      start = match + 1
      let header = match - (kind == .texts ? 2 : 1)
      guard header >= 0, bytes[(header + 1)...].starts(with: types), bytes[header] <= 9 else {
        continue
      }
      let body = header + Int(bytes[header])
      guard body + idCount * 16 <= count else { continue }
      for index in 0..<idCount { ids.insert(key(bytes[(body + index * 16)...].prefix(16))) }
    }
  }
}

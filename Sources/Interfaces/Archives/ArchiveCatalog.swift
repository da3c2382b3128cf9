internal import Platform
internal import Primitives
internal import Records

/// A catalog of the archives (backup files) at given paths, built from their metadata only.
package struct ArchiveCatalog {
  /// The archives in creation order, without duplicates.
  package let archives: [ArchiveSummary]
  /// The files that are named like archives but invalid or unreadable.
  package let damaged: [DamagedArchive]
  /// Whether a rejected file had an I/O error, and so may be a valid archive.
  package let hasUnreadable: Bool
  /// The files that are being written, or were left incomplete.
  package let partialFiles: [String]
  /// The archives with their copies, one of which may be intact where another is corrupt.
  private let files: [ArchiveSummary]
  /// The index of each incremental archive's predecessor, if present.
  private let predecessors: [Int: Int]
  /// The indices of the archives that are full, or whose predecessors are all present.
  private let restorable: Set<Int>

  /// The errors of the damaged files.
  package var errors: [ArchiveError] { damaged.map(\.error) }

  /// Scans files, and the `.soar` files of directories.
  package init(_ paths: [String]) throws {
    var files: [ArchiveSummary] = []
    var errors: [ArchiveError] = []
    var partialFiles: [String] = []
    var hasUnreadable = false
    func add(_ path: String) throws {
      do { files.append(try ArchiveSummary(path: path)) } catch let error as ArchiveError {
        errors.append(error)
      }
    }
    for path in paths {
      guard Files.isDirectory(path) else {
        try add(path)
        continue
      }
      let names = try Files.names(in: path)
      // macOS keeps the attributes of a copied file beside it, as `._NAME`.
      for name in names where !name.hasPrefix("._") {
        let file = Files.resolve(name, in: path)
        if name.hasSuffix(ArchiveFormat.suffix + ArchiveFormat.unfinishedSuffix) {
          partialFiles.append(file)
        } else if ArchiveCatalog.isNewestCompressed(name, among: names) {
          errors.append(ArchiveError(path: file, reason: "it is compressed; decompress it first"))
        } else if name.lowercased().hasSuffix(ArchiveFormat.suffix) {
          do { try add(file) } catch {
            errors.append(ArchiveError(path: file, reason: "it cannot be read: \(error)"))
            hasUnreadable = true
          }
        }
      }
    }
    self.init(
      files: files, damaged: errors.map(DamagedArchive.init), hasUnreadable: hasUnreadable,
      partialFiles: partialFiles)
  }

  private init(
    files: [ArchiveSummary], damaged: [DamagedArchive], hasUnreadable: Bool = false,
    partialFiles: [String] = []
  ) {
    var digests = Set<Digest>()
    archives = files.filter { digests.insert($0.link.digest).inserted }.sorted {
      ($0.createdMilliseconds, $0.link.height) < ($1.createdMilliseconds, $1.link.height)
    }
    self.files = files
    self.damaged = damaged
    self.partialFiles = partialFiles
    self.hasUnreadable = hasUnreadable
    predecessors = ArchiveCatalog.predecessors(archives)
    restorable = ArchiveCatalog.restorable(archives, predecessors)
  }

  /// Returns the files whose header passes a test, and those without one that pass another.
  func filter(
    _ isIncluded: (ArchiveHeader) -> Bool, orHeadless isHeadlessIncluded: (DamagedArchive) -> Bool
  ) -> ArchiveCatalog {
    ArchiveCatalog(
      files: files.filter { isIncluded($0.header) },
      damaged: damaged.filter { $0.header.map(isIncluded) ?? isHeadlessIncluded($0) })
  }

  /// Returns the catalog in which a file is known to be corrupt.
  func marking(_ archive: ArchiveSummary, asDamagedBy error: ArchiveError) -> ArchiveCatalog {
    ArchiveCatalog(
      files: files.filter { $0.path != archive.path },
      damaged: damaged + [DamagedArchive(archive, error: error)])
  }

  /// Whether a file is a compressed archive that no plain one of its swarm supersedes. Ignoring it
  /// would restore an older state.
  private static func isNewestCompressed(_ name: String, among names: [String]) -> Bool {
    guard
      ["gz", "xz", "zst", "bz2", "zip"].contains(where: {
        name.hasSuffix("\(ArchiveFormat.suffix).\($0)")
      })
    else { return false }
    let words = name.split(separator: "-").dropLast()
    let time = words.last ?? ""
    return !names.contains { other in
      let otherWords = other.split(separator: "-").dropLast()
      let otherTime = otherWords.last ?? ""
      let isSameSwarm = otherWords.dropLast() == words.dropLast()
      return other.hasSuffix(ArchiveFormat.suffix) && isSameSwarm && otherTime >= time
    }
  }

  private static func predecessors(_ archives: [ArchiveSummary]) -> [Int: Int] {
    var indices: [ArchiveLink: Int] = [:]
    for (index, archive) in archives.enumerated() { indices[archive.link] = index }
    var predecessors: [Int: Int] = [:]
    for (index, archive) in archives.enumerated() {
      predecessors[index] = archive.header.previous.flatMap { indices[$0] }
    }
    return predecessors
  }

  /// Traverses forward from the full archives, so forged links are never followed.
  private static func restorable(_ archives: [ArchiveSummary], _ predecessors: [Int: Int]) -> Set<
    Int
  > {
    var successors: [Int: [Int]] = [:]
    for (index, previous) in predecessors { successors[previous, default: []].append(index) }
    var pending = archives.indices.filter { archives[$0].isFull }
    var restorable = Set<Int>()
    while let index = pending.popLast() {
      restorable.insert(index)
      pending += successors[index] ?? []
    }
    return restorable
  }

  /// Whether the archive at an index is full, or has all its predecessors.
  package func isRestorable(_ index: Int) -> Bool { restorable.contains(index) }

  /// Returns the newest archive that adds to a chain, and cannot because one before it is missing.
  func orphan(after chain: [ArchiveSummary], needsPending: Bool) -> ArchiveSummary? {
    guard let last = chain.last else { return archives.last }
    let usable = restorable.map { archives[$0] } + chain
    let pending = usable.reduce(into: Frontier()) { $0.merge($1.header.pending) }
    return archives.last { archive in
      let followsAtLastHeight = archive.header.previous?.height == last.link.height
      let addsBlocks = archive.link.height > last.link.height
      let addsPending = followsAtLastHeight && !pending.covers(archive.header.pending)
      return addsBlocks || (needsPending && addsPending)
    }
  }

  /// Returns the predecessor of the archive at an index, if present.
  package func archive(before index: Int) -> ArchiveSummary? {
    predecessors[index].map { archives[$0] }
  }

  /// The archives from a full one to the greatest height.
  ///
  /// All nodes have the same blocks, so where a chain ends, any incremental archive that covers the
  /// next height continues it, even if its own predecessor is missing.
  var bestChain: [ArchiveSummary] {
    var chain = bestLinkedChain.map { archives[$0] }
    while let height = chain.last?.link.height {
      let successors = archives.filter { archive in
        guard let previous = archive.header.previous else { return false }
        return previous.height <= height && height < archive.link.height
      }
      guard let next = successors.max(by: { $0.link.height < $1.link.height }) else { break }
      chain.append(next)
    }
    return chain
  }

  /// The indices of the longest chain in which each archive follows its own predecessor. Ties go to
  /// the chain whose last archive is newest.
  private var bestLinkedChain: [Int] {
    func chain(_ last: Int) -> [Int] {
      var chain = [last]
      while let index = predecessors[chain[chain.count - 1]] { chain.append(index) }
      return chain.reversed()
    }
    guard let height = restorable.map({ archives[$0].link.height }).max() else { return [] }
    // An incremental archive without blocks has the height of its predecessor.
    let withSuccessor = Set(predecessors.values)
    let ends = restorable.filter { archives[$0].link.height == height }
    let tips = ends.subtracting(withSuccessor)
    return (tips.isEmpty ? ends : tips).max().map(chain) ?? []
  }
}

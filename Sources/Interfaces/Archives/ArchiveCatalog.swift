internal import Platform
internal import Primitives

/// The archives that are found in files and directories, as much of them as can be known without
/// reading them.
package struct ArchiveCatalog {
  /// The archives in the order of their making, each once, however many copies there are.
  package let marks: [ArchiveMark]
  /// Files of directories that are named like archives and are none, or cannot be read.
  package let refused: [ArchiveError]
  /// Whether one of them may be an archive: the system does not let it be read.
  package let hasUnread: Bool
  /// Files that somebody is writing, or has left half-written.
  package let unfinished: [String]
  /// For each increment the place of the archive that it goes on from, where that is here.
  private let before: [Int: Int]
  /// The places of archives that can be read: they are full, or all that they go on from is here.
  private let reached: Set<Int>

  /// Looks into files, and into directories for files that end in `.soar`.
  package init(_ paths: [String]) throws {
    var marks: [ArchiveMark] = []
    var refused: [ArchiveError] = []
    var unfinished: [String] = []
    var hasUnread = false
    for path in paths {
      guard Files.isDirectory(path) else {
        marks.append(try ArchiveMark(path: path))
        continue
      }
      // macOS keeps the attributes of a copied file beside it, as `._NAME`.
      for name in try Files.names(in: path) where !name.hasPrefix("._") {
        let file = Files.resolve(name, in: path)
        if name.hasSuffix(ArchiveForm.suffix + ArchiveForm.unfinishedSuffix) {
          unfinished.append(file)
        } else if name.hasSuffix(ArchiveForm.suffix) {
          do {
            marks.append(try ArchiveMark(path: file))
          } catch let error as ArchiveError {
            refused.append(error)
          } catch {
            refused.append(ArchiveError(path: file, reason: "it cannot be read: \(error)"))
            hasUnread = true
          }
        }
      }
    }
    var seen = Set<Digest>()
    marks = marks.filter { seen.insert($0.link.digest).inserted }
    marks.sort { ($0.madeMilliseconds, $0.link.height) < ($1.madeMilliseconds, $1.link.height) }
    self.marks = marks
    self.refused = refused
    self.unfinished = unfinished
    self.hasUnread = hasUnread
    before = ArchiveCatalog.before(marks)
    reached = ArchiveCatalog.reached(marks, before)
  }

  private static func before(_ marks: [ArchiveMark]) -> [Int: Int] {
    var places: [ArchiveLink: Int] = [:]
    for (place, mark) in marks.enumerated() { places[mark.link] = place }
    var before: [Int: Int] = [:]
    for (place, mark) in marks.enumerated() {
      before[place] = mark.heading.previous.flatMap { places[$0] }
    }
    return before
  }

  /// Goes from the full archives to those that follow them: links that were made up lead nowhere.
  private static func reached(_ marks: [ArchiveMark], _ before: [Int: Int]) -> Set<Int> {
    var followers: [Int: [Int]] = [:]
    for (place, previous) in before { followers[previous, default: []].append(place) }
    var open = marks.indices.filter { marks[$0].isFull }
    var reached = Set<Int>()
    while let place = open.popLast() {
      reached.insert(place)
      open += followers[place] ?? []
    }
    return reached
  }

  /// Whether the archive at a place can be read.
  package func isReached(_ place: Int) -> Bool { reached.contains(place) }

  /// The archive that the one at a place goes on from, where that is here.
  package func mark(before place: Int) -> ArchiveMark? { before[place].map { marks[$0] } }

  /// The places of a full archive and of those that lead on from it to the greatest height. Of
  /// several such rows it is the one whose last archive is the newest, for its control state.
  package var best: [Int] {
    func row(_ last: Int) -> [Int] {
      var row = [last]
      while let place = before[row[row.count - 1]] { row.append(place) }
      return row.reversed()
    }
    guard let height = reached.map({ marks[$0].link.height }).max() else { return [] }
    // An increment without blocks has the height of the archive before it.
    let followed = Set(before.values)
    let ends = reached.filter { marks[$0].link.height == height }
    let lasts = ends.subtracting(followed)
    return (lasts.isEmpty ? ends : lasts).max().map(row) ?? []
  }
}

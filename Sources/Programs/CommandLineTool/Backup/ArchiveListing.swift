internal import Configuration
internal import Archives
internal import JSONText
internal import Primitives
internal import ProgramKit

/// The result of `backup list`: the archives, their predecessors, and the height that the chain
/// reaches.
struct ArchiveListing {
  private struct Entry {
    let archive: ArchiveSummary
    let previous: ArchiveSummary?

    var predecessor: ReportValue {
      guard let link = archive.header.previous else { return .text(nil) }
      if let previous { return .text(previous.path) }
      return ReportValue(.null, "missing, up to height \(link.height)", .red)
    }
  }

  private static let fields: [ReportField<Entry>] = [
    ReportField("madeAt", "CREATED", .left) {
      .text(CalendarTime.text(milliseconds: $0.archive.createdMilliseconds))
    },
    ReportField("cluster", "CLUSTER", .left) { .text($0.archive.header.name) },
    ReportField("kind", "KIND", .left) { .text($0.archive.isFull ? "full" : "increment") },
    ReportField("firstHeight") { .number($0.archive.header.previous.map { $0.height + 1 }) },
    ReportField("height", "UP TO HEIGHT") { .number($0.archive.link.height) },
    ReportField("bytes", "MB") {
      let tenths = ($0.archive.bytes + 50_000) / 100_000
      return ReportValue(.number($0.archive.bytes), "\(tenths / 10).\(tenths % 10)")
    },
    ReportField("isSealed", "ENCRYPTED", .left) {
      ReportValue(.bool($0.archive.isEncrypted), $0.archive.isEncrypted ? "yes" : "-")
    },
    ReportField("texts", "TEXTS") { .number($0.archive.inventory?.contents) },
    ReportField("keys", "KEYS") { .number($0.archive.inventory?.keys) },
    ReportField("lostTexts") { .number($0.archive.inventory?.lostContents) },
    ReportField("lostKeys") { .number($0.archive.inventory?.lostKeys) },
    ReportField("missingSpaceCount", "MISSING SPACES") {
      .number($0.archive.inventory?.incompleteSpaces)
    },
    ReportField("digest") { .text($0.archive.link.digest.hexadecimal) },
    ReportField("path", "FILE", .left) { .text($0.archive.path) },
    ReportField("follows", "FOLLOWS", .left) { $0.predecessor },
  ]

  private let entries: [Entry]
  private let unfinishedPaths: [String]
  /// The newest chain of each swarm, `main` first.
  private let usableSets: [ArchiveSet]
  /// The spaces that the newest chain could not include, ascending.
  private let missingSpaces: [String]
  /// The reason that the archives are unusable or incomplete, if any.
  let finding: String?

  init(_ archives: ClusterArchives) {
    let catalog = archives.catalog
    entries = catalog.archives.indices.map {
      Entry(archive: catalog.archives[$0], previous: catalog.archive(before: $0))
    }
    unfinishedPaths = catalog.partialFiles
    do {
      let sets = try (archives.names.isEmpty ? [Genesis.swarmName] : archives.names).map {
        try archives.set(of: $0)
      }
      let spaces = try sets.flatMap { try $0.last.gaps().spaces.keys }.sorted().map { "\($0)" }
      usableSets = sets
      missingSpaces = spaces
      let gaps = "the latest backups could not include these spaces: \(MemoryFindings.list(spaces))"
      finding = sets.flatMap(\.damage).first.map { "\($0)" } ?? (spaces.isEmpty ? nil : gaps)
    } catch {
      missingSpaces = []
      usableSets = []
      finding = "\(error)"
    }
  }

  func text(_ console: Console) -> String {
    var lines = unfinishedPaths.map { "\($0) is still being written, or is incomplete" }
    if let finding { lines.append(console.colored(finding, .red)) }
    for usableSet in usableSets {
      let increments = usableSet.chain.count - 1
      let phrase = increments == 0 ? "reaches" : "and \(increments) after it reach"
      lines.append("\(usableSet.chain[0].path) \(phrase) height \(usableSet.height)")
      if usableSet.chain.allSatisfy({ $0.inventory == nil }) {
        lines.append(
          "no memory content or space keys: not encrypted, or in a format without them")
      }
    }
    let table = entries.isEmpty ? "" : ArchiveListing.fields.table(of: entries).text(console)
    return table + lines.map { $0 + "\n" }.joined()
  }

  var json: JSONValue {
    [
      "archives": .array(entries.map { ArchiveListing.fields.json(of: $0) }),
      "unfinished": .strings(unfinishedPaths),
      "height": .number(usableSets.first?.height),
      "missingSpaces": .strings(missingSpaces),
      "finding": .text(finding),
    ]
  }
}

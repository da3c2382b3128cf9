internal import Archives
internal import JSONText
internal import Primitives
internal import ProgramKit

/// Archives that were found, what each of them follows, and how far they lead together.
struct ArchiveListing {
  private struct Entry {
    let mark: ArchiveSummary
    let previous: ArchiveSummary?

    var follows: FigureValue {
      guard let link = mark.header.previous else { return .text(nil) }
      if let previous { return .text(previous.path) }
      return FigureValue(.null, "missing, up to height \(link.height)", .red)
    }
  }

  private static let figures: [ReportField<Entry>] = [
    ReportField("madeAt", "CREATED", .left) {
      .text(CalendarTime.text(milliseconds: $0.mark.createdMilliseconds))
    },
    ReportField("cluster", "CLUSTER", .left) { .text($0.mark.header.name) },
    ReportField("kind", "KIND", .left) { .text($0.mark.isFull ? "full" : "increment") },
    ReportField("firstHeight") { .number($0.mark.header.previous.map { $0.height + 1 }) },
    ReportField("height", "UP TO HEIGHT") { .number($0.mark.link.height) },
    ReportField("bytes", "MB") {
      let tenths = ($0.mark.bytes + 50_000) / 100_000
      return FigureValue(.number($0.mark.bytes), "\(tenths / 10).\(tenths % 10)")
    },
    ReportField("isSealed", "ENCRYPTED", .left) {
      FigureValue(.bool($0.mark.isEncrypted), $0.mark.isEncrypted ? "yes" : "-")
    },
    ReportField("texts", "TEXTS") { .number($0.mark.inventory?.texts) },
    ReportField("keys", "KEYS") { .number($0.mark.inventory?.keys) },
    ReportField("lostTexts") { .number($0.mark.inventory?.lostTexts) },
    ReportField("lostKeys") { .number($0.mark.inventory?.lostKeys) },
    ReportField("missingSpaceCount", "MISSING SPACES") {
      .number($0.mark.inventory?.incompleteSpaces)
    },
    ReportField("digest") { .text($0.mark.link.digest.hexadecimal) },
    ReportField("path", "FILE", .left) { .text($0.mark.path) },
    ReportField("follows", "FOLLOWS", .left) { $0.follows },
  ]

  private let entries: [Entry]
  private let unfinished: [String]
  private let usable: ArchiveSet?
  /// The spaces that the newest chain could not include, ascending.
  private let missingSpaces: [String]
  /// Why they cannot be used as they are, or are incomplete; `nil` when all is well.
  let finding: String?

  init(_ catalog: ArchiveCatalog, _ paths: [String]) {
    entries = catalog.archives.indices.map {
      Entry(mark: catalog.archives[$0], previous: catalog.archive(predecessors: $0))
    }
    unfinished = catalog.unfinished
    do {
      let set = try ArchiveSet(paths)
      let spaces = try set.chain.last?.gaps().spaces.keys.sorted().map { "\($0)" } ?? []
      usable = set
      missingSpaces = spaces
      finding =
        spaces.isEmpty
        ? nil : "the latest backups could not include these spaces: \(MemoryFindings.list(spaces))"
    } catch {
      missingSpaces = []
      usable = nil
      finding = "\(error)"
    }
  }

  func text(_ console: Console) -> String {
    var lines = unfinished.map { "\($0) is still being written, or is incomplete" }
    if let finding { lines.append(console.colored(finding, .red)) }
    if let usable {
      let others = usable.chain.count - 1
      let lead = others == 0 ? "reaches" : "and \(others) after it reach"
      lines.append("\(usable.chain[0].path) \(lead) height \(usable.height)")
      if usable.chain.allSatisfy({ $0.inventory == nil }) {
        lines.append(
          "no memory content or space keys: not encrypted, or created before version 0.8.0")
      }
    }
    let table = entries.isEmpty ? "" : ArchiveListing.figures.table(of: entries).text(console)
    return table + lines.map { $0 + "\n" }.joined()
  }

  var json: JSONValue {
    [
      "archives": .array(entries.map { ArchiveListing.figures.json(of: $0) }),
      "unfinished": .strings(unfinished),
      "height": .number(usable?.height),
      "missingSpaces": .strings(missingSpaces),
      "finding": .text(finding),
    ]
  }
}

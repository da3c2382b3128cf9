internal import ProgramKit

/// What a drill of flipped bytes found, and whether that is good enough.
struct FlipVerdict: DrillVerdict {
  /// How soon after the flip all nodes must be equal again, in milliseconds.
  static let equalMillisecondsMax = 60_000

  /// One byte and what became of it; times count from the flip.
  struct Flip {
    let file: String
    let node: Int
    let offset: Int
    let old: UInt8
    let new: UInt8
    /// When the node had written down the damage.
    var detectedMilliseconds: Int?
    /// When the node served again, its databases repaired.
    var servingMilliseconds: Int?
    /// When all nodes had the same roots and digests.
    var equalMilliseconds: Int?

    var failures: [String] {
      var failures: [String] = []
      if detectedMilliseconds == nil {
        failures.append("\(file): the corruption was never detected")
      }
      if servingMilliseconds == nil { failures.append("\(file): the node never served again") }
      if let equalMilliseconds {
        if equalMilliseconds > FlipVerdict.equalMillisecondsMax {
          failures.append("\(file): the nodes converged only after \(equalMilliseconds) ms")
        }
      } else {
        failures.append("\(file): the nodes never converged again")
      }
      return failures
    }
  }

  var flips: [Flip] = []
  /// What the clients saw.
  var books = DrillLedger.State(answers: [], busyClients: 0)
  /// For each node the confirmed writes that it does not have.
  var missing: [[String]] = []
  /// By node, how often it has repaired itself.
  var repairs: [Int] = []
  /// How the nodes ended, and what their directories hold.
  var ending = DrillEnding()

  /// What was promised and not kept; empty when all is well.
  var failures: [String] {
    var failures = flips.flatMap(\.failures) + DrillLedger.failures(missing: missing)
    for (index, count) in repairs.enumerated() {
      let flipped = flips.count { $0.node == index + 1 }
      if count != flipped {
        failures.append("node \(index + 1) was repaired \(count) times for \(flipped) flips")
      }
    }
    let undecided = books.quorum.undecided
    if undecided > 0 { failures.append("\(undecided) writes were never decided") }
    failures += books.surprises.map { "unexpected response: \($0)" }
    return failures + ending.failures(nodes: repairs.count)
  }

  private static let flips: [ReportField<Flip>] = [
    ReportField("file", "FILE", .left) { .text($0.file) },
    ReportField("node", "NODE") { .number($0.node) },
    ReportField("offset", "OFFSET") { .number($0.offset) },
    ReportField("byte", "BYTE", .left) { .text("\($0.old) to \($0.new)") },
    ReportField("detectedMilliseconds", "DETECTED, ms") {
      .number($0.detectedMilliseconds, none: "never")
    },
    ReportField("servingMilliseconds", "SERVING, ms") {
      .number($0.servingMilliseconds, none: "never")
    },
    ReportField("equalMilliseconds", "CONVERGED, ms") {
      .number($0.equalMilliseconds, none: "never")
    },
  ]

  var table: Table { FlipVerdict.flips.table(of: flips) }

  var figures: [ReportField<FlipVerdict>] {
    [
      ReportField("flips") { .rows(FlipVerdict.flips, $0.flips) },
      ReportField("acknowledged", "# writes acknowledged meanwhile, ") {
        .number($0.books.quorum.acknowledged)
      },
      ReportField("longestGapMilliseconds", "longest pause # ms; ") {
        .number($0.books.quorum.longestGapMilliseconds)
      },
      ReportField("lost", "lost: #\n") { .number(DrillLedger.lost($0.missing)) },
    ]
  }

  func text(_ console: Console) -> String {
    table.text(console) + figures.prose(of: self) + conclusion(console)
  }
}

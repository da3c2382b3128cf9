internal import Configuration
internal import ProgramKit

/// What became of writes that were confirmed as final, once the clients are silent.
struct FinalityOutcome {
  /// What the clients saw.
  private(set) var books = FinalityDrillBooks()
  /// What every node has executed in the end; `nil` when they did not come to the same.
  private var settlement: FinalitySettlement?
  /// For each node, how many confirmed writes it lacks.
  private var missing: [Int] = []
  /// How the nodes ended, and what their directories hold.
  private(set) var ending = DrillEnding()

  /// Nothing was written yet.
  init() {}

  /// Waits until every node has executed everything, looks for every write, stops the nodes, and
  /// checks their files.
  init(
    of books: FinalityDrillBooks, on cluster: LocalCluster, _ ground: DrillGround, patience: Int
  ) throws {
    ground.console.error("the clients are done; waiting until every node has executed everything")
    self.books = books
    let endpoints = cluster.file.nodes.map(\.api)
    settlement = FinalitySettlement.wait(endpoints, patience: patience)
    missing = try DrillCheck(endpoints: endpoints).missing(questions: books.confirmed.map(\.id))
    ending = try DrillEnding(stopping: cluster)
  }

  /// What was promised of these writes, and of the nodes, and not kept.
  func failures(nodes: Int) -> [String] {
    var failures: [String] = []
    for (index, count) in missing.enumerated() where count > 0 {
      failures.append(
        "node \(index + 1) is missing \(count) writes that were acknowledged as final")
    }
    if settlement == nil {
      failures.append("the nodes did not execute the same blocks to the same root")
    }
    if settlement?.views.contains(where: \.standsStill) == true {
      failures.append("a node halted after detecting a contradiction")
    }
    if books.undecided > 0 { failures.append("\(books.undecided) writes were never decided") }
    return failures + books.surprises.map { "unexpected response: \($0)" }
      + ending.failures(nodes: nodes)
  }

  /// How much the clients wrote.
  static let writes: [ReportField<FinalityOutcome>] = [
    ReportField("confirmed", "acknowledged as final") { .number($0.books.confirmed.count) }
  ]

  /// What is left of it.
  static let end: [ReportField<FinalityOutcome>] = [
    ReportField("lost", "lost") { .faults($0.missing.reduce(0, +)) },
    ReportField("executedHeight", "height on every node") {
      .number($0.settlement?.views.first?.executedHeight, none: "differs")
    },
    ReportField("executedRoot", "root on every node") {
      .text($0.settlement?.views.first?.rootText, none: "differs")
    },
    ReportField("directoriesVerified", "directories verified") { .number($0.ending.verified) },
  ]
}

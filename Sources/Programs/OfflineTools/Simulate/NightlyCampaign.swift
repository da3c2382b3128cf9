internal import Platform
internal import ProgramKit

/// One of the campaigns of `simulate --nightly`.
struct NightlyCampaign {
  /// A failed run.
  struct Failure {
    /// The violation and its seed.
    let finding: String
    /// The episodes that led to it, if the run has any.
    var sequence: [String] = []
    /// The command line that reproduces the failure.
    let command: String

    /// The lines below the finding.
    var details: [String] { (sequence + [command]).map { "       \($0)" } }
  }

  private static let failuresShownMax = 10

  let name: String
  /// Runs the campaign and returns its failures.
  let run: (SimulationProgress) -> [Failure]

  /// Runs campaigns sequentially, reports each as it finishes, and returns the exit status.
  static func run(_ campaigns: [NightlyCampaign], on console: Console) throws -> Int32 {
    let start = SystemClock.nanoseconds
    var failedCount = 0
    for campaign in campaigns {
      let begin = SystemClock.nanoseconds
      let failures = SimulationProgress.reporting(on: console) { progress in
        progress.begin(campaign.name)
        return campaign.run(progress)
      }
      if !failures.isEmpty { failedCount += 1 }
      show(campaign.name, failures, since: begin, on: console)
      try console.checkWritten()
    }
    console.line(
      "\(campaigns.count) campaigns in \(seconds(since: start)) s, \(failedCount) failed")
    return failedCount == 0 ? ExitStatus.success : ExitStatus.failure
  }

  private static func show(
    _ name: String, _ failures: [Failure], since begin: UInt64, on console: Console
  ) {
    let verdict =
      failures.isEmpty ? console.colored("PASS", .green) : console.colored("FAIL", .red)
    console.line("\(verdict) \(name) (\(seconds(since: begin)) s)")
    for failure in failures.prefix(failuresShownMax) {
      console.line("     \(failure.finding)")
      for line in failure.details { console.line(line) }
    }
    let omittedCount = failures.count - failuresShownMax
    if omittedCount > 0 { console.line("     and \(omittedCount) more") }
  }

  private static func seconds(since begin: UInt64) -> UInt64 {
    (SystemClock.nanoseconds - begin) / 1_000_000_000
  }
}

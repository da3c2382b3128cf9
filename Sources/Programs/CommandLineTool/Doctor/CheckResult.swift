internal import JSONText
internal import ProgramKit

/// The result of one diagnostic check.
struct CheckResult {
  /// The one-word name of the check.
  let name: String
  /// The observed state.
  var detail: String
  /// The problems found, each with its remedy.
  var findings: [String] = []

  init(_ name: String, _ detail: String, _ findings: [String] = []) {
    self.name = name
    self.detail = detail
    self.findings = findings
  }

  var json: JSONValue {
    ["name": .string(name), "fact": .string(detail), "findings": .strings(findings)]
  }

  /// Prints the result, optionally prefixed with PASS or FAIL.
  func show(_ console: Console, withVerdict: Bool = false) {
    let text = ScreenText.sanitized(detail)
    let passed = findings.isEmpty
    let verdict = withVerdict ? (passed ? "PASS  " : "FAIL  ") : ""
    let title = console.colored(verdict + name.padded(to: 13), passed ? .green : .red)
    console.line("  \(title)  \(text)")
    for finding in findings { console.line("    \(ScreenText.sanitized(finding))") }
  }

  /// Returns the summary line for `count` findings.
  static func summary(of count: Int, _ console: Console) -> String {
    count == 0
      ? console.colored("no problems found", .green)
      : console.colored("\(count) \(count == 1 ? "finding" : "findings")", .red)
  }

  /// The tolerated clock skew, in milliseconds.
  private static let clockSkewMax: Int64 = 500

  /// Checks this host's clock offset from the other nodes, which is `nil` if there are none.
  static func clock(aheadMilliseconds: Int64?) -> CheckResult {
    guard let offset = aheadMilliseconds else {
      return CheckResult("clock", "no other node to compare with")
    }
    let isSkewed = offset.magnitude > clockSkewMax.magnitude
    return CheckResult(
      "clock",
      "\(offset.magnitude) ms \(offset < 0 ? "behind" : "ahead of") the cluster's time",
      isSkewed ? ["synchronize the clock with chrony or systemd-timesyncd"] : [])
  }
}

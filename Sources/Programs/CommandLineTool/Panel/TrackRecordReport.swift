internal import JSONText
internal import Operations
internal import PanelCore
internal import ProgramKit

/// A panel's track record as bar charts: accuracy by member, by model calls and by confidence.
struct TrackRecordReport {
  private static let barWidth = 25.0
  private static let accuracy: [ReportField<JSONValue>] = [
    ReportField("percent", "% RIGHT") { .decimal(ratio($0, "correct").map { 100 * $0 }, 1) },
    ReportField("bar", "", .left) {
      .text(String(repeating: "█", count: Int((barWidth * (ratio($0, "correct") ?? 0)).rounded())))
    },
  ]

  /// The response of the node.
  let json: JSONValue

  /// The kind of request for which it vouches.
  let kind: RequestKind

  init(json: JSONValue) throws {
    self.json = json
    let name: ResponseDecoder =
      try ResponseDecoder(json, to: "the request for a track record").field("kind")
    kind = try name.require(RequestKind.allCases.first { $0.name == name.json.string }, "a kind")
  }

  var truthCount: Int { Int(json["truths"]?.integer ?? 0) }

  /// Returns a panel's track record for each kind of request, the one with the most truths first.
  static func all(of panel: String, _ client: APIClient) throws -> [TrackRecordReport] {
    let path = "/v1/panels/\(panel)/record"
    let first = try TrackRecordReport(json: client.get(path))
    return try [first]
      + RequestKind.allCases.filter { $0 != first.kind }.map {
        try TrackRecordReport(json: client.get("\(path)?kind=\($0.name)"))
      }
  }

  func text(_ console: Console) -> String {
    let truths = truthCount
    guard truths > 0 else { return "no track record for these members; see panel calibrate\n" }
    let questions = ReportField<JSONValue>("questions", "QUESTIONS") {
      .number($0["questions"]?.integer)
    }
    let tables: [(key: String, title: String, columns: [ReportField<JSONValue>])] = [
      (
        "members", "MEMBER",
        [questions, ReportField("weight", "WEIGHT") { .number($0["weight"]?.integer) }]
      ),
      (
        "strategies", "STRATEGY",
        [ReportField("calls", "CALLS") { .decimal(Self.ratio($0, "calls"), 1) }]
      ),
      (
        "levels", "AGREEMENT BY THE RULE",
        [
          questions,
          ReportField("confidence", "CONFIDENCE") {
            let measured = $0["questions"]?.integer == 0 ? nil : $0["confidence"]
            return .decimal(measured?.fixedPoint(scale: 6).map { Double($0 / 10_000) / 100 }, 2)
          },
        ]
      ),
    ]
    let missing =
      truths < Calibration.truthsMin ? "; a confidence needs \(Calibration.truthsMin)" : ""
    return
      "track record: \(truths) truth\(truths == 1 ? "" : "s")"
      + " for which everyone was asked\(missing)\n"
      + "it vouches for requests of the kind \(kind.name)\n"
      + tables.map { key, title, columns in
        let name = ReportField<JSONValue>("name", title, .left) {
          .text(ScreenText.sanitized($0["name"]?.string ?? ""))
        }
        return "\n"
          + ([name] + columns + Self.accuracy).table(of: json[key]?.array ?? []).text(console)
      }.joined()
  }

  private static func ratio(_ row: JSONValue, _ key: String) -> Double? {
    row["questions"]?.integer.flatMap { $0 > 0 ? Double(row[key]?.integer ?? 0) / Double($0) : nil }
  }
}

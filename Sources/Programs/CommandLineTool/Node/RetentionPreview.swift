internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit

/// The effect of a retention period, for the operator who is about to set it.
enum RetentionPreview {
  static let settings = ["retentionSeconds", "retentionScope"]
  private static let units: [Character: Int] = ["s": 1, "h": 3_600, "d": 86_400, "w": 604_800]

  /// Parses seconds, or a duration such as `30d`.
  static func seconds(_ text: String) throws -> Int {
    guard let last = text.last, last.isLetter else {
      return try ArgumentList.integer(text, "VALUE", in: 0...Int.max)
    }
    // There is no `m`: twelve months must not become twelve minutes.
    guard let unit = units[last], let count = UInt32(text.dropLast()) else {
      throw UsageError("VALUE is '\(text)': expected seconds, or a duration such as 12h, 30d or 4w")
    }
    return Int(count) * unit
  }

  /// Counts the questions that are already due, in the oldest page of the change feed.
  static func text(after change: JSONMember, _ client: APIClient) throws -> String {
    let current = try client.send("GET", "/v1/settings", retryPolicy: .probe(milliseconds: 5_000))
    let values = settings.map { $0 == change.key ? change.value : current["settings"]?[$0] }
    let seconds = values[0]?.integer ?? 0
    guard seconds > 0 else { return "nothing will expire" }
    let now = SystemClock.wallMilliseconds
    let cutoff = CalendarTime.text(milliseconds: now - 1_000 * min(UInt64(seconds), now / 1_000))
    let replies = try ["changes?after=oldest&tables=outcomes&limit=10000", "retention"].map {
      try client.send("GET", "/v1/ledger/\($0)", retryPolicy: .probe(milliseconds: 5_000))
    }
    let count = (replies[0]["changes"]?.array ?? []).count { change in
      let time = change["row"]?["verified_at"]?.string ?? change["row"]?["decided_at"]?.string
      return time.map { $0 <= cutoff } ?? false
    }
    let names = (replies[1]["exporters"]?.array ?? []).compactMap { $0["name"]?.string }
    let bound = replies[0]["more"] == .bool(true) ? "at least " : ""
    let others =
      values[1] == .string("all")
      ? "so will older idempotency records, consultations, deleted memories and blocks; " : ""
    return "questions settled before \(cutoff) will be removed: \(bound)\(count); " + others
      + (names.isEmpty
        ? "no exporter is registered" : "expiry waits for \(names.joined(separator: ", "))")
  }
}

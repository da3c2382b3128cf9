import Foundation
import HTTPServer
import JSONText
import NodeCore
import ServiceKit
import Testing

/// Health conditions, and every place that reports them.
struct HealthConditionTests {
  private let http = TestClient()

  private func raise(
    _ condition: HealthCondition, _ reason: String? = nil, forSeconds seconds: UInt64 = 0
  ) {
    http.node.host.conditions.append(
      ConditionReport(
        condition, reason, sinceMilliseconds: http.node.wallMilliseconds - seconds * 1_000))
  }

  // MARK: The table

  @Test(arguments: HealthCondition.allCases)
  func `every condition has a well-formed name, meaning and remedy`(condition: HealthCondition) {
    let letters = Set("abcdefghijklmnopqrstuvwxyz-")
    #expect(condition.rawValue.allSatisfy(letters.contains), "\(condition)")
    for text in ["\(condition.meaning)", condition.remedy] {
      #expect(text.count >= 10)
      #expect(text.last != "." && !text.contains("\n"), "\(text)")
    }
    #expect("\(condition.meaning)" != condition.remedy)
    #expect(condition.retryAfterSeconds.lowerBound >= 1)
    #expect(condition.debounceSeconds >= 0)
  }

  @Test func `maintenance waits for data and votes, but not for what a rollout cannot change`() {
    let blocking: [HealthCondition] = [
      .catchingUp, .memoriesBehind, .memoriesUnavailable, .swarmsBehind, .takingOver, .votesLost,
      .abstaining, .noQuorum, .linkBroken, .diskFull,
    ]
    let harmless: [HealthCondition] = [
      .oldMembers, .certificateExpiring, .backupLate, .memoriesLost, .swarmsOrphaned,
    ]
    #expect(blocking.filter { !$0.blocksMaintenance } == [])
    #expect(harmless.filter(\.blocksMaintenance) == [])
  }

  @Test func `no two conditions have the same meaning`() {
    #expect(
      Set(HealthCondition.allCases.map { "\($0.meaning)" }).count == HealthCondition.allCases.count)
  }

  /// Only the table rows are generated, one per condition; the text around them is not.
  @Test func `the reference page lists the same conditions`() throws {
    let page = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appending(path: "../../docs/reference/troubles.md").standardizedFileURL
    let rows = HealthCondition.allCases.map { condition in
      "| `\(condition.rawValue)` | \(condition.meaning) | \(condition.readiness.rawValue) |"
        + " \(condition.remedy) |"
    }
    var lines = try String(contentsOf: page, encoding: .utf8).components(separatedBy: "\n")
    let firstRow = try #require(lines.firstIndex { $0.hasPrefix("| Name |") }) + 2
    let stored = Array(lines[firstRow...].prefix { $0.hasPrefix("| `") })
    if ProcessInfo.processInfo.environment["UPDATE_GOLDEN"] == "1" {
      lines.replaceSubrange(firstRow..<(firstRow + stored.count), with: rows)
      try Data(lines.joined(separator: "\n").utf8).write(to: page)
    } else {
      #expect(stored == rows, "run the tests with UPDATE_GOLDEN=1 to write it anew")
    }
  }

  // MARK: The routes

  @Test(arguments: HealthCondition.allCases.filter { $0.readiness != .noResponse })
  func `readiness, status and metrics report the condition`(condition: HealthCondition) throws {
    #expect(http.get("/ready").json["troubles"]?.array?.isEmpty == true)
    raise(condition, "five of nine", forSeconds: 7)
    let reply = http.get("/ready")
    #expect(reply.status == (condition.readiness == .notReady ? 503 : 200))
    #expect(http.get("/ready?safe=1").status == (condition.blocksMaintenance ? 503 : 200))
    let status = http.get("/v1/status").json
    #expect(status["ready"]?.bool == (condition.readiness != .notReady))
    for body in [reply.json, status] {
      let reported = try #require(body["troubles"]?.array?.first)
      #expect(reported["name"]?.string == condition.rawValue)
      #expect(reported["reason"]?.string == "five of nine")
      #expect(reported["remedy"]?.string == condition.remedy)
      #expect(reported["since"]?.string == "2030-03-17T17:46:33.000Z")
    }
    let messages = status[condition.readiness == .notReady ? "notReady" : "warnings"]?.array
    #expect(messages?.count == 1)
    #expect(messages?.first?.string?.hasPrefix("five of nine") == true)
    let metrics = http.get("/metrics").text
    for other in HealthCondition.allCases where other.readiness != .noResponse {
      let value = other == condition ? 1 : 0
      #expect(metrics.contains("swarmoracle_trouble{state=\"\(other.rawValue)\"} \(value)\n"))
    }
  }

  @Test func `a node that is not ready reports the reason strings that clients rely on`() {
    raise(.diskFull)
    let reply = http.get("/ready")
    #expect(reply.json["reasons"]?.array?.map(\.string) == ["the disk is full"])
    #expect(reply.json["detail"]?.string == "the disk is full; \(HealthCondition.diskFull.remedy)")
  }

  @Test func `a lost quorum is reported at once, with its duration if known`() {
    http.node.host.votersReachable = 1
    let first = http.get("/ready?quorum=1")
    #expect(first.header("Retry-After") == "1")
    #expect(first.json["troubles"]?.array?.map { $0["name"]?.string } == ["no-quorum"])
    raise(.noQuorum, forSeconds: 40)
    let later = http.get("/ready?quorum=1")
    #expect(later.header("Retry-After") == "40")
    #expect(later.json["troubles"]?.array?.count == 1)
    #expect(http.get("/ready").status == 200)
  }

  // MARK: Retry-After

  @Test(arguments: [(0, 10), (90, 90), (7_200, 600)] as [(UInt64, Int)])
  func `Retry-After grows with the age of the condition, within bounds`(
    ageSeconds: UInt64, retryAfter: Int
  ) {
    raise(.diskFull, forSeconds: ageSeconds)
    #expect(http.get("/ready").header("Retry-After") == "\(retryAfter)")
  }

  @Test func `a rejected request gets the Retry-After of the condition that caused it`() {
    let ada = http.register("Ada")
    http.node.control.behavior = .reply(.unavailable(leader: nil))
    func retryAfter() -> String? {
      let body = Array(#"{"value":"y"}"#.utf8)
      return http.send(.put, "/v1/kv/a", token: ada.token, body: body).header("Retry-After")
    }
    #expect(retryAfter() == "1")
    raise(.snapshotFailed, forSeconds: 3_600)
    #expect(retryAfter() == "1", "this has nothing to do with it")
    raise(.noQuorum, forSeconds: 3_600)
    #expect(retryAfter() == "60")
  }

  @Test func `a clock that steps back does not inflate Retry-After`() {
    let report = ConditionReport(.noQuorum, sinceMilliseconds: 9_000_000)
    #expect(report.retryAfterSeconds(atMilliseconds: 1_000) == 1)
  }
}

import Foundation
import HTTPServer
import JSONText
import NodeCore
import ServiceKit
import Testing

/// The states in which a node serves less than it should, and everywhere they are told.
struct TroubleTests {
  private let http = TestClient()

  private func has(_ trouble: Trouble, _ reason: String? = nil, forSeconds seconds: UInt64 = 0) {
    http.node.host.troubles.append(
      TroubleReport(
        trouble, reason, sinceMilliseconds: http.node.wallMilliseconds - seconds * 1_000))
  }

  // MARK: The table

  @Test(arguments: Trouble.allCases)
  func `every state has a name, a meaning and a remedy in plain words`(trouble: Trouble) {
    let letters = Set("abcdefghijklmnopqrstuvwxyz-")
    #expect(trouble.rawValue.allSatisfy(letters.contains), "\(trouble)")
    for text in ["\(trouble.meaning)", trouble.remedy] {
      #expect(text.count >= 10)
      #expect(text.last != "." && !text.contains("\n"), "\(text)")
    }
    #expect("\(trouble.meaning)" != trouble.remedy)
    #expect(trouble.pauseSeconds.lowerBound >= 1)
    #expect(trouble.patienceSeconds >= 0)
  }

  @Test func `no two states mean the same`() {
    #expect(Set(Trouble.allCases.map { "\($0.meaning)" }).count == Trouble.allCases.count)
  }

  /// The page for operators has a row for each state; the text around the rows is its own.
  @Test func `the page for operators has the same table`() throws {
    let page = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
      .appending(path: "../../docs/reference/troubles.md").standardizedFileURL
    let rows = Trouble.allCases.map { trouble in
      "| `\(trouble.rawValue)` | \(trouble.meaning) | \(trouble.readiness.rawValue) |"
        + " \(trouble.remedy) |"
    }
    var lines = try String(contentsOf: page, encoding: .utf8).components(separatedBy: "\n")
    let place = try #require(lines.firstIndex { $0.hasPrefix("| Name |") }) + 2
    let stored = Array(lines[place...].prefix { $0.hasPrefix("| `") })
    if ProcessInfo.processInfo.environment["UPDATE_GOLDEN"] == "1" {
      lines.replaceSubrange(place..<(place + stored.count), with: rows)
      try Data(lines.joined(separator: "\n").utf8).write(to: page)
    } else {
      #expect(stored == rows, "run the tests with UPDATE_GOLDEN=1 to write it anew")
    }
  }

  // MARK: The routes

  @Test(arguments: Trouble.allCases.filter { $0.readiness != .unanswered })
  func `readiness, status and metrics name the state`(trouble: Trouble) throws {
    #expect(http.get("/ready").json["troubles"]?.array?.isEmpty == true)
    has(trouble, "five of nine", forSeconds: 7)
    let reply = http.get("/ready")
    #expect(reply.status == (trouble.readiness == .lost ? 503 : 200))
    let status = http.get("/v1/status").json
    #expect(status["ready"]?.bool == (trouble.readiness != .lost))
    for body in [reply.json, status] {
      let told = try #require(body["troubles"]?.array?.first)
      #expect(told["name"]?.string == trouble.rawValue)
      #expect(told["reason"]?.string == "five of nine")
      #expect(told["remedy"]?.string == trouble.remedy)
      #expect(told["since"]?.string == "2030-03-17T17:46:33.000Z")
    }
    let sentences = status[trouble.readiness == .lost ? "notReady" : "warnings"]?.array
    #expect(sentences?.count == 1)
    #expect(sentences?.first?.string?.hasPrefix("five of nine") == true)
    let metrics = http.get("/metrics").text
    for other in Trouble.allCases where other.readiness != .unanswered {
      let value = other == trouble ? 1 : 0
      #expect(metrics.contains("swarmoracle_trouble{state=\"\(other.rawValue)\"} \(value)\n"))
    }
  }

  @Test func `the reasons of a node that is not ready are those that programs know`() {
    has(.diskFull)
    let reply = http.get("/ready")
    #expect(reply.json["reasons"]?.array?.map(\.string) == ["the disk is full"])
    #expect(reply.json["detail"]?.string == "the disk is full; \(Trouble.diskFull.remedy)")
  }

  @Test func `a quorum that is missing is told at once, and since when if that is known`() {
    http.node.host.votersReachable = 1
    let first = http.get("/ready?quorum=1")
    #expect(first.header("Retry-After") == "1")
    #expect(first.json["troubles"]?.array?.map { $0["name"]?.string } == ["no-quorum"])
    has(.noQuorum, forSeconds: 40)
    let later = http.get("/ready?quorum=1")
    #expect(later.header("Retry-After") == "40")
    #expect(later.json["troubles"]?.array?.count == 1)
    #expect(http.get("/ready").status == 200)
  }

  // MARK: When to come back

  @Test(arguments: [(0, 10), (90, 90), (7_200, 600)] as [(UInt64, Int)])
  func `what has lasted for long is not said to be over in a moment`(lasted: UInt64, pause: Int) {
    has(.diskFull, forSeconds: lasted)
    #expect(http.get("/ready").header("Retry-After") == "\(pause)")
  }

  @Test func `who is refused for a trouble of the node is sent away for as long as it takes`() {
    let ada = http.register("Ada")
    http.node.control.fate = .reply(.unavailable(leader: nil))
    func pause() -> String? {
      let body = Array(#"{"value":"y"}"#.utf8)
      return http.send(.put, "/v1/kv/a", token: ada.token, body: body).header("Retry-After")
    }
    #expect(pause() == "1")
    has(.snapshotFailed, forSeconds: 3_600)
    #expect(pause() == "1", "this has nothing to do with it")
    has(.noQuorum, forSeconds: 3_600)
    #expect(pause() == "60")
  }

  @Test func `a clock that is set back does not send anybody away for ever`() {
    let report = TroubleReport(.noQuorum, sinceMilliseconds: 9_000_000)
    #expect(report.pauseSeconds(atMilliseconds: 1_000) == 1)
  }
}

import HTTPServer
import JSONText
import Records
import ServiceKit
import SwarmBackend
import Testing

/// The confirmation of retention settings that remove data at once.
struct RetentionSettingTests {
  private static let day: UInt64 = 86_400
  private let http = TestClient(finality: true)

  init() {
    // The chain is ten days old, and its questions two days and an instant.
    http.node.wallMilliseconds = http.finality.blocks[0].block.header.timestamp + 10_000 * Self.day
    let now = http.node.wallMilliseconds
    http.finality.settledMilliseconds = [now - 2_000 * Self.day, now]
  }

  private func set(_ name: String, _ value: JSONValue, confirms: Bool = false) -> Reply {
    let body: JSONValue = ["value": value, "confirm": .bool(confirms)]
    return http.send(
      .put, "/v1/settings/retention\(name)", token: TestNode.operatorToken, body: body.compact)
  }

  private func setDays(_ days: UInt64) -> Int { set("Seconds", .number(days * Self.day)).status }

  private var period: Int64? {
    http.send(.get, "/v1/settings", token: TestNode.operatorToken)
      .json["settings"]?["retentionSeconds"]?.integer
  }

  @Test(arguments: [(3, "2 settled questions"), (365, "2 settled questions"), (3_600, "1 settled")])
  func `a period that makes questions due is set only with confirmation`(
    seconds: Int, count: String
  ) {
    let refusal = set("Seconds", .number(seconds))
    #expect(refusal.status == 409 && refusal.text.contains("confirmation-required"))
    #expect(refusal.text.contains("removes \(count)"), "\(refusal.text)")
    #expect(period == 0)
    #expect(set("Seconds", .number(seconds), confirms: true).status == 200)
    #expect(period == Int64(seconds))
  }

  @Test func `a period that makes nothing more due needs no confirmation`() {
    #expect(setDays(3) == 200)
    #expect(set("Seconds", .number(1), confirms: true).status == 200)
    #expect([set("Seconds", .number(1)).status, setDays(1), setDays(0)] == [200, 200, 200])
  }

  @Test func `the scope all needs confirmation if the chain is older than the period`() {
    #expect(setDays(3) == 200)
    #expect(set("Scope", "all").text.contains("removes the older consultations"))
    #expect([setDays(11), set("Scope", "all").status, setDays(3)] == [200, 200, 409])
    #expect([set("Scope", "questions").status, setDays(3)] == [200, 200])
  }

  @Test func `a count that is unavailable needs confirmation`() {
    http.finality.fault = .busy(retryAfterSeconds: 1)
    #expect(setDays(30) == 409)
    http.finality.fault = nil
    http.finality.settledMilliseconds = nil
    #expect(setDays(30) == 409)
    #expect(set("Seconds", .number(60), confirms: true).status == 200)
    #expect(setDays(0) == 200)
  }
}

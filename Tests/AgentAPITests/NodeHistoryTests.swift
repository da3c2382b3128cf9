import SwarmBackend
import AgentService
import JSONText
import Primitives
import Testing

struct NodeHistoryTests {
  private let http = TestClient()

  private func samples() -> [JSONValue] {
    http.get("/v1/status/history").json["samples"]?.array ?? []
  }

  @Test func `a sample counts its interval's requests and blocks, or zero when idle`() throws {
    let (history, now) = (http.node.history, http.node.now)
    for number in 1...200 as ClosedRange<UInt64> {
      history.countRequest(status: number > 197 ? 503 : 200, microseconds: number * 100, at: now)
    }
    for delay in [10, 30] as [UInt64] { history.countBlock(milliseconds: delay, at: now) }
    #expect(samples().isEmpty)
    http.node.advance(milliseconds: 16_000)
    #expect(samples().map { $0["requests"]?.integer } == [200, 0, 0])
    let first = try #require(samples().first)
    #expect(["errors", "blocks", "finalityMilliseconds"].map { first[$0]?.integer } == [3, 2, 20])
    #expect(abs(try #require(first["latencyP50Microseconds"]?.integer) - 10_000) <= 10_000 / 8)
    #expect(abs(try #require(first["latencyP99Microseconds"]?.integer) - 19_800) <= 19_800 / 8)
    #expect(samples().last?["latencyP99Microseconds"] == .null)
    #expect(
      samples().last?["at"]?.string
        == CalendarTime.text(milliseconds: http.node.wallMilliseconds - 1_000))
  }

  @Test func `probe and dashboard requests are not counted`() {
    for path in ["/health", "/metrics", "/", "/v1/status", "/v1/members", "/x", "/v1/agents"] {
      http.get(path)
    }
    http.node.advance(milliseconds: 5_000)
    #expect(samples().map { $0["requests"]?.integer } == [1])
  }

  @Test func `the history is bounded regardless of uptime and request latency`() {
    for term in 1...80 as ClosedRange<UInt64> {
      http.node.history.record(leader: http.node.node, term: term, at: http.node.now)
      http.node.history.countRequest(
        status: 200, microseconds: term % 2 == 0 ? .max : 0, at: http.node.now)
    }
    http.node.advance(milliseconds: 86_400_000)
    #expect(samples().count == NodeHistory.samplesMax)
    #expect(samples().allSatisfy { $0["requests"]?.integer == 0 })
    let leaders = http.get("/v1/status/history").json["leaders"]?.array ?? []
    #expect(leaders.compactMap { $0["term"]?.integer } == Array(31...80))
  }
}

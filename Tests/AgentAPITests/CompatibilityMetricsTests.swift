import Testing

/// Metrics exported under other systems' names.
@Suite struct CompatibilityMetricsTests {
  private let http = TestClient()

  /// Returns the metric lines that start with `prefix`.
  private func lines(_ prefix: String) -> [Substring] {
    http.get("/metrics").text.split(separator: "\n").filter { $0.hasPrefix(prefix) }
  }

  @Test func `agents get their own histograms up to a cardinality limit`() {
    let question = http.ask(http.register("Asker"))
    let agents = (0..<18).map { http.register("Agent \($0)") }
    http.node.wallMilliseconds += 700
    for agent in agents {
      let reply = http.post(
        "/v1/questions/\(question)/answers", token: agent.token, TestClient.answer())
      #expect(reply.status == 201)
    }
    let counts = lines("agent_response_duration_seconds_count{")
    #expect(counts.count == 17)
    #expect(counts.count { $0.contains("\"other\"") && $0.hasSuffix(" 2") } == 1)
    let first = lines("agent_response_duration_seconds_bucket{agent_id=\"\(agents[0].id)\"")
    #expect(first.contains { $0.hasSuffix("le=\"0.5\"} 0") })
    #expect(first.contains { $0.hasSuffix("le=\"1\"} 1") })
    #expect(lines("active_agents_total") == ["active_agents_total 19"])
  }

  @Test func `requests, reads and decisions are counted`() {
    let question = http.ask(http.register("Asker"))
    #expect(http.get("/v1/questions/\(question)").status == 200)
    #expect(http.get("/v1/questions/\(question)/consensus").status == 200)
    #expect(http.get("/nowhere").status == 404)
    #expect(
      lines("aragora_request_total") == [
        "aragora_request_total{status=\"2xx\"} 4", "aragora_request_total{status=\"4xx\"} 1",
      ])
    #expect(lines("aragora_request_duration_seconds_count").first?.hasSuffix(" 6") == true)
    let reads = lines("database_query_duration_seconds_count{operation=\"select\"")
    #expect(reads.contains { $0.contains("table=\"question\"") })
    let decisions = lines("consensus_calculation_duration_seconds_count{")
    #expect(decisions.count == 1 && decisions[0].contains("agent_count=\"0-9\"} "))
  }
}

import AgentAPI
import AllocationCounter
import HTTPServer
import Testing

#if DEBUG
  private let isOptimized = false
#else
  private let isOptimized = true
#endif

/// What was won stays won: how often a request asks for memory, outside the state machine.
/// A budget is a tenth above what was counted when it was set, in an optimized build.
@Suite(.enabled(if: isOptimized))
struct AllocationTests {
  private let http = TestClient()

  /// What one request takes, after a few: what is made once does not count.
  private func allocations(_ request: () throws -> Void) rethrows -> UInt64 {
    for _ in 0..<8 { try request() }
    let before = allocation_count()
    for _ in 0..<100 { try request() }
    return (allocation_count() - before) / 100
  }

  private func reading(_ target: String) throws -> UInt64 {
    let request = try #require(HTTPRequest(.get, target))
    let ways = Responder(park: { true }, respond: { _ in }, stream: { _, _ in RecordingSink() })
    return allocations { http.api.handle(request, ways) }
  }

  @Test func `health takes few`() throws {
    let count = try reading("/health")
    #expect(count <= 10)
  }

  @Test func `a question takes few`() throws {
    let question = http.ask(http.register("Ada"))
    let count = try reading("/v1/questions/\(question)")
    #expect(count <= 46)
  }

  @Test func `a list of twenty takes few`() throws {
    let agent = http.register("Ada")
    for _ in 0..<20 { _ = http.ask(agent) }
    let count = try reading("/v1/questions")
    #expect(count <= 41)
  }

  @Test func `a question asked takes few`() {
    let agent = http.register("Ada")
    let body = Array(#"{"text":"What is the capital of France?"}"#.utf8)
    var ofMachine: [UInt64] = []
    let count = allocations {
      let sent = http.start(.post, "/v1/questions", token: agent.token, body: body)
      let before = allocation_count()
      http.node.runTurn()
      ofMachine.append(allocation_count() - before)
      http.node.settle()
      precondition(sent.reply?.status == 201)
    }
    #expect(count - ofMachine.suffix(100).reduce(0, +) / 100 <= 400)
  }
}

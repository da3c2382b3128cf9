import ProgramKit
import ProgramTestKit
import Testing

/// Tests of where an agent's work comes from.
struct WorkFeedTests {
  private static func feed(_ node: FakeServer, isOnce: Bool, category: String? = nil) -> WorkFeed {
    var settings = QuestionClient.Settings(endpoints: [node.url], token: "secret")
    settings.category = category
    return WorkFeed(settings, pollMilliseconds: 10, isOnce: isOnce)
  }

  /// Takes all items, and finishes none.
  private static func drain(_ node: FakeServer, atOnce count: Int = 1) throws -> [WorkItem] {
    let feed = feed(node, isOnce: true)
    defer { feed.stop() }
    var items: [WorkItem] = []
    while !feed.isDrained { items += try feed.take(upTo: count, waitMilliseconds: 1_000) }
    return items
  }

  private static func questions(_ ids: [String]) -> (status: Int, body: String) {
    let views = ids.map { #"{"id": "\#($0)", "round": 1}"# }
    return (200, #"{"questions": [\#(views.joined(separator: ","))]}"#)
  }

  @Test func `requests leave out the unfinished items`() throws {
    let node = try FakeServer { request in
      let items = [FakeWork.Item("q1"), FakeWork.Item("q1", round: 1)]
      return FakeWork.response(to: request, items) ?? (500, "{}")
    }
    defer { node.stop() }
    #expect(try Self.drain(node).map(\.task) == ["q1", "q1/1"])
    let exceptions = node.requests.dropFirst().map { $0.parameter("except") }
    #expect(exceptions == [nil, "q1-0", "q1-0,q1-1"])
  }

  @Test func `more unfinished items than a request can leave out hide no others`() throws {
    let ids = (1...450).map { "q\($0)" }
    let node = try FakeServer { request in
      FakeWork.response(to: request, ids.map { FakeWork.Item($0) })
        ?? Self.questions(request.parameter("phase") == "OPEN" ? ids : [])
    }
    defer { node.stop() }
    #expect(try Self.drain(node, atOnce: 100).map(\.task) == ids)
  }

  @Test func `an agent also gets its own questions`() throws {
    let node = try FakeServer { request in
      let own = request.parameter("own") == "true" ? [FakeWork.Item("own")] : []
      return FakeWork.response(to: request, own + [FakeWork.Item("other")]) ?? (404, "{}")
    }
    defer { node.stop() }
    #expect(try Self.drain(node).map(\.task) == ["own", "other"])
  }

  @Test func `polling finds debates too`() throws {
    let ids = (1...250).map { "q\($0)" }
    let node = try FakeServer { request in
      FakeWork.response(to: request, ids.map { FakeWork.Item($0) })
        ?? Self.questions(request.parameter("phase") == "OPEN" ? ids : ["debated"])
    }
    defer { node.stop() }
    #expect(try Self.drain(node, atOnce: 100).map(\.task).contains("debated/1"))
  }

  @Test func `a process names its lock in requests, and releases it when it stops`() throws {
    let node = try FakeServer { request in
      guard request.method == "GET" else { return (200, #"{"lease": 7, "token": 1}"#) }
      return FakeWork.response(to: request, [FakeWork.Item("q")]) ?? (500, "{}")
    }
    defer { node.stop() }
    let feed = Self.feed(node, isOnce: false, category: "factual")
    while try feed.take(upTo: 1, waitMilliseconds: 1_000).isEmpty {}
    feed.stop()
    let list = try #require(node.requests.first { $0.path.contains("/work?") })
    let worker = try #require(list.parameter("worker"))
    #expect(worker.hasPrefix("workers/a1/factual/") && list.parameter("categories") == "factual")
    let calls = node.requests.map { "\($0.method) \($0.path)" }
    #expect(calls.contains("POST /v1/locks/" + APIClient.escaped(worker)))
    #expect(calls.contains("DELETE /v1/leases/7"))
  }
}

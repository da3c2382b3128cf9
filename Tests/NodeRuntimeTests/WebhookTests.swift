import Configuration
import HTTPClient
import JSONText
import ServerTestKit
import Testing

/// Webhooks from a real node to a fake receiver.
@Suite(.waitsForNodes)
struct WebhookTests {
  @Test func `an unacknowledged event is redelivered after the node crashes`() throws {
    let receiver = try FakeServer([(503, ""), (204, "")])
    defer { receiver.stop() }
    let swarm = try TestSwarm(voters: 1, settings: { $0.webhookHosts = ["127.0.0.1"] })
    let first = try swarm.start(1)
    let token = try swarm.register("Ada")
    let subscription = #"{"url":"\#(receiver.url)/hook","rooms":["questions"]}"#
    try swarm.eventually("the node has a leader, and accepts the webhook") {
      try swarm.send("POST", "/v1/webhooks", token: token, key: "one", subscription).status == 201
    }
    let question = try swarm.ask("What does the receiver miss?", token: token)
    try swarm.eventually("the receiver is asked") {
      _ = try swarm.get("/v1/status")
      return receiver.requests.count == 1
    }
    first.crash()
    let second = try swarm.start(1)
    defer { second.crash() }
    try swarm.eventually("the event comes again") {
      _ = try swarm.get("/v1/status")
      return receiver.requests.count == 2
    }
    let requests = receiver.requests
    #expect(requests.allSatisfy { $0.method == "POST" && $0.path == "/hook" })
    #expect(requests[0].body == requests[1].body && requests[0].body.contains(question))
    func deliveryID(_ request: FakeServer.Request) -> Substring? {
      request.headers.split(separator: "\r\n").first { $0.hasPrefix("webhook-id: ") }
    }
    #expect(deliveryID(requests[0]) != nil && deliveryID(requests[0]) == deliveryID(requests[1]))
  }
}

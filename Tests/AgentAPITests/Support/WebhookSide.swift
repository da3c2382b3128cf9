import EventService
import AgentAPI
import AgentService
import ControlCore
import JSONText
import Primitives
import Records
import Testing
import WebhookCore

/// A client whose node delivers webhooks, to receivers that do what a test says.
final class WebhookSide: WebhookBackend {
  let http: TestClient
  private var desk: WebhookDispatcher?
  /// What a receiver says; `nil`: nothing, as long as the test lasts.
  var answer: (WebhookMessage) -> WebhookDeliveryQueue.Outcome? = { _ in .accepted }
  private(set) var posted: [WebhookMessage] = []

  /// Begins a node, or one that has run before anew.
  init(over node: TestNode? = nil) {
    http = TestClient(over: node ?? TestNode())
    if node == nil { http.node.control.rules = WebhookSpec.protocolVersion }
    holders = [http.node.node]
    desk = WebhookDispatcher(for: http.api.service.events, at: self)
    http.api.service.webhooks = desk
  }

  // MARK: WebhookBackend

  var holders: [NodeID]
  var thisNode: NodeID { http.node.node }
  var webhooks: [Webhook] { http.node.control.state.webhooks }
  var webhooksChanged: UInt64 { http.node.control.state.webhooksChanged }

  func post(_ message: WebhookMessage, completion: @escaping (WebhookDeliveryQueue.Outcome) -> Void)
  {
    posted.append(message)
    if let outcome = answer(message) { http.node.later { completion(outcome) } }
  }

  // MARK: What happens

  /// Lets time pass in the node's turns.
  func pass(seconds: Int) {
    for _ in 0..<seconds {
      http.node.wallMilliseconds += 1_000
      http.node.pass(milliseconds: 1_000)
      desk?.look()
      http.node.pass(milliseconds: 0)
    }
  }

  /// Stops the node as it should be stopped.
  func stop() {
    desk?.close()
    http.node.pass(milliseconds: 0)
  }

  /// Makes a webhook; returns the reply.
  func make(
    _ token: String, url: String = "https://hooks.example/a", rooms: String = #"["questions"]"#,
    more: String = ""
  ) -> Reply {
    http.post("/v1/webhooks", token: token, #"{"url":"\#(url)","rooms":\#(rooms)\#(more)}"#)
  }

  func status(of webhook: String, _ token: String) -> JSONValue {
    http.get("/v1/webhooks/\(webhook)", token: token).json
  }

  /// The questions that were posted to a URL, in order.
  func questions(at url: String = "https://hooks.example/a") -> [String] {
    posted.filter { $0.url == url }.compactMap {
      (try? JSONValue.parse($0.body))?["data"]?["question"]?.string
    }
  }
}

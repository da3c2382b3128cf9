import EventService
import AgentAPI
import AgentService
import ControlCore
import JSONText
import Primitives
import Records
import Testing
import WebhookCore

/// A client whose node delivers webhooks to scripted receivers.
final class WebhookHarness: WebhookBackend {
  let http: TestClient
  private var dispatcher: WebhookDispatcher?
  /// The receiver's response to a message; `nil` means that it never responds.
  var respond: (WebhookMessage) -> WebhookDeliveryQueue.Outcome? = { _ in .accepted }
  private(set) var posted: [WebhookMessage] = []

  /// Starts a new node, or restarts the given one.
  init(over node: TestNode? = nil, finality: Bool = false) {
    http = TestClient(over: node ?? TestNode(), finality: finality)
    eligibleNodes = [http.node.node]
    dispatcher = WebhookDispatcher(for: http.api.service.events, at: self)
    http.api.service.webhooks = dispatcher
  }

  // MARK: WebhookBackend

  var eligibleNodes: [NodeID]
  var thisNode: NodeID { http.node.node }
  var webhooks: [Webhook] { http.node.control.state.webhooks }
  var webhooksRevision: UInt64 { http.node.control.state.webhooksChanged }

  func post(_ message: WebhookMessage, completion: @escaping (WebhookDeliveryQueue.Outcome) -> Void)
  {
    posted.append(message)
    if let outcome = respond(message) { http.node.later { completion(outcome) } }
  }

  // MARK: Test actions

  /// Advances the clocks, running the dispatcher once per second.
  func advance(seconds: Int) {
    for _ in 0..<seconds {
      http.node.wallMilliseconds += 1_000
      http.node.advance(milliseconds: 1_000)
      dispatcher?.tick()
      http.node.advance(milliseconds: 0)
    }
  }

  /// Stops the node gracefully.
  func stop() {
    dispatcher?.close()
    http.node.advance(milliseconds: 0)
  }

  /// Creates a webhook.
  func create(
    _ token: String, url: String = "https://hooks.example/a", topics: String = #"["questions"]"#,
    extraFields: String = ""
  ) -> Reply {
    http.post("/v1/webhooks", token: token, #"{"url":"\#(url)","rooms":\#(topics)\#(extraFields)}"#)
  }

  func status(of webhook: String, _ token: String) -> JSONValue {
    http.get("/v1/webhooks/\(webhook)", token: token).json
  }

  /// Returns the ids of the questions that were posted to a URL, in order.
  func questions(at url: String = "https://hooks.example/a") -> [String] {
    posted.filter { $0.url == url }.compactMap {
      (try? JSONValue.parse($0.body))?["data"]?["question"]?.string
    }
  }
}

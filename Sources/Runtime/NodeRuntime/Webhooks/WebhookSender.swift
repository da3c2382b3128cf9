internal import HandlerKit
internal import EventService
internal import AgentService
internal import Configuration
internal import ControlCore
internal import HTTPClient
internal import MembershipCore
internal import NodeCore
internal import Primitives
internal import Reactor
internal import Records
internal import WebhookCore

/// Delivers the webhooks assigned to this node, on a thread that starts with the first delivery.
final class WebhookSender: WebhookBackend {
  /// The capacity of the results mailbox: more than the deliveries that can be in flight.
  private static let resultsMax = 1 << 16
  private static let tickNanoseconds: UInt64 = 1_000_000_000

  private unowned let node: NodeHost
  private let service: AgentService
  /// The swarm; `nil` for `main`.
  private let swarm: SwarmNumber?
  private var timer: TimerToken?
  private var results: Mailbox<HTTPPostResult>?
  private var poster: (any HTTPPosting)?
  /// The completions of in-flight deliveries, by number.
  private var inFlight: [UInt64: (WebhookDeliveryQueue.Outcome) -> Void] = [:]
  private var postCount: UInt64 = 0

  init(of node: NodeHost, for service: AgentService, in swarm: SwarmNumber? = nil) {
    self.swarm = swarm
    self.node = node
    self.service = service
    service.shared.webhookHosts = WebhookSender.policy(node.configuration.settings)

    results = node.loop.makeMailbox(limit: WebhookSender.resultsMax) { [weak self] results in
      for result in results { self?.complete(result) }
    }
    resume()
  }

  /// Begins delivering, also after `suspend`.
  func resume() {
    // In-flight deliveries belong to the previous dispatcher, and are sent again.
    inFlight = [:]
    service.webhooks = WebhookDispatcher(for: service.events, at: self)
    timer = node.loop.makeTimer { [weak self] in self?.tick() }
    tick()
  }

  /// Returns the destination policy, from the operator's allowlist and this node's own addresses.
  private static func policy(_ settings: NodeSettings) -> EgressPolicy {
    let localAddresses =
      [settings.apiListen, settings.apiAdvertise.numeric, settings.transportAdvertise.numeric]
      .compactMap(\.self)
      + settings.transportListen
    let addresses = localAddresses.compactMap { InternetAddress($0.host) }
    guard let policy = EgressPolicy(allowing: settings.webhookHosts, ownAddresses: addresses) else {
      preconditionFailure("invalid hosts in validated settings: \(settings.webhookHosts)")
    }
    return policy
  }

  private func tick() {
    guard let timer else { return }
    service.webhooks?.tick()
    // At whole periods, so that all swarms share one wakeup.
    let period = WebhookSender.tickNanoseconds
    node.loop.arm(timer, at: (node.loop.now() / period + 1) * period)
  }

  /// Hands the webhooks over to other nodes, because the node is about to stop or its swarm is
  /// closed.
  func suspend() {
    guard let timer else { return }
    node.loop.cancel(timer)
    self.timer = nil
    service.webhooks?.close()
  }

  /// Stops the thread and abandons in-flight deliveries.
  func stop() {
    // A failed node has not suspended delivery, and its next tick would start another thread.
    suspend()
    poster?.stop()
    poster = nil
    results.map(node.loop.remove)
  }

  // MARK: WebhookBackend

  var thisNode: NodeID { node.configuration.node }

  var eligibleNodes: [NodeID] {
    node.withMachine { core in
      core.control.membership.liveNodes.filter { node in
        if let swarm { return core.control.state.swarm(swarm)?.host(node)?.state == .active }
        let role = core.control.desiredRole(of: node)
        return role == .voter || role == .learner
      }
    }
  }

  private var scope: ControlState {
    node.withMachine { swarm.map($0.control.state.scope) ?? $0.control.state }
  }

  var webhooks: [Webhook] { scope.webhooks }

  var webhooksRevision: UInt64 { scope.webhooksChanged }

  func post(_ message: WebhookMessage, completion: @escaping (WebhookDeliveryQueue.Outcome) -> Void)
  {
    postCount += 1
    inFlight[postCount] = completion
    ensurePoster().post(
      HTTPPost(
        number: postCount, url: message.url, host: message.host, queue: message.queueKey,
        headers: message.headers.map { HTTPField($0.name, $0.value) }, body: message.body))
  }

  private func ensurePoster() -> any HTTPPosting {
    if let poster { return poster }
    let results = results
    let poster = HTTPPoster.start(service.shared.webhookHosts) { _ = results?.post($0) }
    self.poster = poster
    return poster
  }

  private func complete(_ result: HTTPPostResult) {
    inFlight.removeValue(forKey: result.number)?(WebhookDeliveryQueue.Outcome(result.outcome))
  }
}

extension WebhookDeliveryQueue.Outcome {
  /// Maps an HTTP response or failure to a delivery outcome.
  fileprivate init(_ outcome: HTTPPostResult.Outcome) {
    self =
      switch outcome {
      case .responded(200...299, _): .accepted
      case .responded(410, _): .gone
      case .responded(let status, let seconds?):
        .deferred(
          WebhookReason(code: UInt16(clamping: status)),
          milliseconds: UInt64(UInt32(clamping: seconds)) * 1_000)
      case .responded(let status, nil): .failed(WebhookReason(code: UInt16(clamping: status)))
      case .addressRefused: .failed(.addressRefused)
      case .failed(.cannotConnect): .failed(.noConnection)
      case .failed(.tls): .failed(.tlsFailed)
      case .failed(.timedOut), .failed(.connectionLost), .failed(.responseTooLarge),
        .failed(.cancelled), .failed(.other):
        .failed(.noResponse)
      }
  }
}

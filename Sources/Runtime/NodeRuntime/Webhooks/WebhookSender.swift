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

/// Has the webhooks posted that fall to this node, on a thread that begins with the first of them.
final class WebhookSender: WebhookBackend {
  /// Ends of posts that may wait for the loop: more than webhooks have under way.
  private static let endsMax = 1 << 16
  private static let lookNanoseconds: UInt64 = 1_000_000_000

  private unowned let node: NodeHost
  private let service: AgentService
  /// The swarm; `nil` for `main`.
  private let swarm: SwarmNumber?
  private var timer: TimerToken?
  private var ends: Mailbox<HTTPPostResult>?
  private var poster: HTTPPoster?
  /// Who waits for the end of which post.
  private var underWay: [UInt64: (WebhookDeliveryQueue.Outcome) -> Void] = [:]
  private var postCount: UInt64 = 0

  init(of node: NodeHost, for service: AgentService, in swarm: SwarmNumber? = nil) {
    self.swarm = swarm
    self.node = node
    self.service = service
    service.shared.webhookHosts = WebhookSender.rules(node.configuration.settings)

    ends = node.loop.makeMailbox(limit: WebhookSender.endsMax) { [weak self] ends in
      for end in ends { self?.take(end) }
    }
    resume()
  }

  /// Begins delivering, also after `leave`.
  func resume() {
    // They belong to the previous dispatcher, and are sent again.
    underWay = [:]
    service.webhooks = WebhookDispatcher(for: service.events, at: self)
    timer = node.loop.makeTimer { [weak self] in self?.look() }
    look()
  }

  /// What the operator allows, and the addresses by which others reach this node.
  private static func rules(_ settings: NodeSettings) -> EgressPolicy {
    let own =
      [settings.apiListen, settings.apiAdvertise, settings.transportAdvertise]
      + settings.transportListen
    let addresses = own.compactMap { InternetAddress($0.host) }
    guard let rules = EgressPolicy(allowing: settings.webhookHosts, ownAddresses: addresses) else {
      preconditionFailure("hosts that the settings have taken: \(settings.webhookHosts)")
    }
    return rules
  }

  private func look() {
    guard let timer else { return }
    service.webhooks?.tick()
    // At whole periods, so that all swarms share one wakeup.
    let period = WebhookSender.lookNanoseconds
    node.loop.arm(timer, at: (node.loop.now() / period + 1) * period)
  }

  /// Leaves the webhooks to others, because the node is about to stop or its swarm is closed.
  func leave() {
    guard let timer else { return }
    node.loop.cancel(timer)
    self.timer = nil
    service.webhooks?.close()
  }

  /// Ends the thread; what is under way is given up.
  func stop() {
    // A node that has failed did not leave them: its next look would begin another thread.
    leave()
    poster?.stop()
    poster = nil
    ends.map(node.loop.remove)
  }

  // MARK: WebhookBackend

  var thisNode: NodeID { node.configuration.node }

  var eligibleNodes: [NodeID] {
    node.ask { core in
      core.control.membership.present.filter { node in
        if let swarm { return core.control.state.swarm(swarm)?.host(node)?.state == .active }
        let role = core.control.desiredRole(of: node)
        return role == .voter || role == .learner
      }
    }
  }

  private var scope: ControlState {
    node.ask { swarm.map($0.control.state.scope) ?? $0.control.state }
  }

  var webhooks: [Webhook] { scope.webhooks }

  var webhooksRevision: UInt64 { scope.webhooksChanged }

  func post(_ message: WebhookMessage, completion: @escaping (WebhookDeliveryQueue.Outcome) -> Void)
  {
    postCount += 1
    underWay[postCount] = completion
    begunPoster().post(
      HTTPPost(
        number: postCount, url: message.url, host: message.host, queue: message.queueKey,
        headers: message.headers.map { HTTPField($0.name, $0.value) }, body: message.body))
  }

  private func begunPoster() -> HTTPPoster {
    if let poster { return poster }
    let ends = ends
    let poster = HTTPPoster(rules: service.shared.webhookHosts) { _ = ends?.post($0) }
    self.poster = poster
    return poster
  }

  private func take(_ end: HTTPPostResult) {
    underWay.removeValue(forKey: end.number)?(WebhookDeliveryQueue.Outcome(end.outcome))
  }
}

extension WebhookDeliveryQueue.Outcome {
  /// What an answer, or none, means to a webhook.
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

internal import EventService
internal import AgentService
internal import JSONText
internal import Primitives
internal import ServiceKit

/// A client's subscription to resource changes, delivered on the response stream of its request.
final class MCPSubscription: EventSubscriber {
  /// The `_meta` field that identifies a subscription.
  static let idKey = "io.modelcontextprotocol/subscriptionId"
  /// The maximum number of resources per subscription.
  static let resourcesMax = 64
  /// The number of consecutive pings for which a client may be stalled.
  private static let stallsMax = 2

  private let id: JSONValue
  private let resources: [(address: String, topic: Topic)]
  private let sink: any EventSink
  private let finalMessage: [UInt8]
  private var subscription: EventSubscription?
  /// The number of consecutive pings at which the client had too many unread bytes.
  private var stallCount = 0

  /// Creates a subscription on a stream; `finalMessage` is sent when the node ends it.
  init(
    _ id: JSONValue, _ resources: [(address: String, topic: Topic)], on sink: any EventSink,
    finalMessage: [UInt8]
  ) {
    self.id = id
    self.resources = resources
    self.sink = sink
    self.finalMessage = finalMessage
  }

  /// Acknowledges the subscription, and subscribes to its topics.
  func begin(_ service: AgentService, by credentials: Credentials) throws(APIProblem) {
    let addresses = resources.map(\.address)
    let acceptedFilter: JSONValue =
      addresses.isEmpty ? .object([]) : ["resourceSubscriptions": .strings(addresses)]
    notify("notifications/subscriptions/acknowledged", [("notifications", acceptedFilter)])
    guard !resources.isEmpty else { return }
    var topics: [Topic] = []
    for resource in resources where !topics.contains(resource.topic) {
      topics.append(resource.topic)
    }
    subscription = try service.events.subscribe(topics, after: nil, by: credentials, self)
    sink.onDrained = { [weak self] in self?.subscription?.resume() }
  }

  /// Sends a keep-alive, which also detects a dead client. A stalled client is disconnected.
  func ping() {
    stallCount = sink.pendingBytes < WatchHub.pendingBytesMax ? 0 : stallCount + 1
    if stallCount > MCPSubscription.stallsMax { return sink.abandon() }
    sink.write(Array(": ping\n\n".utf8))
  }

  /// Closes the stream gracefully, so that the client fails over.
  func close() {
    sink.write(MCPExchange.event(finalMessage))
    sink.close()
  }

  /// Unsubscribes from the feed.
  func cancel() {
    subscription?.cancel()
    subscription = nil
  }

  func receive(_ batch: EventBatch) -> Bool {
    if !batch.events.isEmpty { notifyOfChange(in: batch.topic) }
    return sink.pendingBytes < WatchHub.pendingBytesMax
  }

  func reset(_ topic: Topic, _ reason: String) { notifyOfChange(in: topic) }

  private func notifyOfChange(in topic: Topic) {
    for resource in resources where resource.topic == topic {
      notify("notifications/resources/updated", [("uri", .string(resource.address))])
    }
  }

  private func notify(_ method: String, _ fields: [(String, JSONValue)]) {
    let meta: JSONValue = .object([JSONMember(key: MCPSubscription.idKey, value: id)])
    let parameters = [("_meta", meta)] + fields
    let message: JSONValue = [
      "jsonrpc": "2.0", "method": .string(method),
      "params": .object(parameters.map { JSONMember(key: $0.0, value: $0.1) }),
    ]
    sink.write(MCPExchange.event(message.compact))
  }
}

/// All open subscriptions of a node.
final class MCPSubscriptions {
  private static let pingInterval = TimeSpan.seconds(15)
  /// The maximum number of subscriptions per node.
  static let countMax = 512

  private unowned let backend: any ClockBackend
  private let timer: MCPTimer
  private var subscriptions: [MCPSubscription] = []

  init(_ backend: any ClockBackend) {
    self.backend = backend
    timer = MCPTimer(backend.requestWaits)
  }

  /// Throws if the subscription limit is reached.
  func checkCapacity() throws(APIProblem) {
    guard subscriptions.count < MCPSubscriptions.countMax else {
      // Subscriptions are long-lived, hence the long retry delay.
      throw .overloaded(60, "too many MCP subscriptions are open")
    }
  }

  func add(_ subscription: MCPSubscription) {
    subscriptions.append(subscription)
    if subscriptions.count == 1 { schedulePing() }
  }

  func remove(_ subscription: MCPSubscription) {
    subscriptions.removeAll { $0 === subscription }
    if subscriptions.isEmpty { timer.clear() }
  }

  /// Closes all subscriptions.
  func close() { for subscription in subscriptions { subscription.close() } }

  private func schedulePing() {
    timer.set(at: backend.now + MCPSubscriptions.pingInterval) { [weak self] in
      guard let self else { return }
      for subscription in subscriptions { subscription.ping() }
      schedulePing()
    }
  }
}

extension MCPExchange {
  /// Notifies a client of resource changes until it closes the stream.
  func listen() throws(MCPError) -> Deferred<Reply> {
    guard acceptsStream else {
      throw MCPError(
        .invalidRequest, "subscriptions require Accept: text/event-stream", status: 406)
    }
    guard let filter = parameters["notifications"], filter.object != nil else {
      throw MCPError(.invalidParameters, "notifications must be an object", status: 200)
    }
    let addresses = (filter["resourceSubscriptions"]?.array ?? []).compactMap(\.string)
    guard addresses.count <= MCPSubscription.resourcesMax else {
      throw MCPError(
        .invalidParameters,
        "a subscription can have at most \(MCPSubscription.resourcesMax) resources",
        status: 200)
    }
    // Lists of tools, resources and prompts change only with the release.
    let resources = addresses.compactMap { address in
      MCPResource(address).map { (address: address, topic: $0.topic) }
    }
    let finalMessage = message(MCPResult { _ in }, endsSubscription: true)
    return .attempt { () throws(APIProblem) in
      try api.subscriptions.checkCapacity()
      return try api.service.access.identify(call.requireToken, for: .open).map { credentials in
        .stream(contentType: WatchHub.mediaType) { sink in
          start(
            MCPSubscription(id, resources, on: sink, finalMessage: finalMessage), sink, credentials)
        }
      }
    } onProblem: {
      refusal($0).reply
    }
  }

  private func start(
    _ subscription: MCPSubscription, _ sink: any EventSink, _ credentials: Credentials
  ) {
    let subscriptions = api.subscriptions
    sink.onClosed = { _ in
      subscription.cancel()
      subscriptions.remove(subscription)
      api.hub.setAuthCheck(of: subscription, nil)
    }
    do throws(APIProblem) {
      try subscription.begin(api.service, by: credentials)
      subscriptions.add(subscription)
      api.hub.setAuthCheck(of: subscription) { [unowned api] in
        if api.service.access.refusal(of: credentials) != nil { subscription.close() }
      }
    } catch {
      sink.write(MCPExchange.event(refusal(error).text))
      sink.close()
    }
  }
}

internal import EventService
internal import AgentService
internal import JSONText
internal import Primitives
internal import ServiceKit

/// One client that hears of resources that change, on the stream that answers its request.
final class MCPSubscription: EventFollower {
  /// The member of `_meta` by which a client tells subscriptions apart.
  static let idKey = "io.modelcontextprotocol/subscriptionId"
  /// Resources of one subscription.
  static let resourcesMax = 64
  /// For so many signs of life a client may leave lying what was sent.
  private static let stallsMax = 2

  private let id: JSONValue
  private let resources: [(address: String, room: Room)]
  private let sink: any EventSink
  private let goodbye: [UInt8]
  private var subscription: EventSubscription?
  /// How often in a row it was found that the client leaves too much lying.
  private var stallCount = 0

  /// Takes a stream; `goodbye` is what its client is told when the node ends it.
  init(
    _ id: JSONValue, _ resources: [(address: String, room: Room)], on sink: any EventSink,
    goodbye: [UInt8]
  ) {
    self.id = id
    self.resources = resources
    self.sink = sink
    self.goodbye = goodbye
  }

  /// Says what is followed, and follows it.
  func begin(_ service: AgentService, by credentials: Credentials) throws(APIProblem) {
    let addresses = resources.map(\.address)
    let honoured: JSONValue =
      addresses.isEmpty ? .object([]) : ["resourceSubscriptions": .strings(addresses)]
    tell("notifications/subscriptions/acknowledged", [("notifications", honoured)])
    guard !resources.isEmpty else { return }
    var rooms: [Room] = []
    for resource in resources where !rooms.contains(resource.room) { rooms.append(resource.room) }
    subscription = try service.events.follow(rooms, after: nil, by: credentials, self)
    sink.onDrained = { [weak self] in self?.subscription?.resume() }
  }

  /// Shows that the node lives, and finds out whether the client does. One that does not read is
  /// cut off.
  func ping() {
    stallCount = sink.pendingBytes < WatchHub.pendingBytesMax ? 0 : stallCount + 1
    if stallCount > MCPSubscription.stallsMax { return sink.abandon() }
    sink.write(Array(": ping\n\n".utf8))
  }

  /// Ends it in good order: the client then asks another node.
  func close() {
    sink.write(MCPExchange.event(goodbye))
    sink.close()
  }

  /// Follows nothing any more.
  func cancel() {
    subscription?.cancel()
    subscription = nil
  }

  func take(_ batch: EventBatch) -> Bool {
    if !batch.events.isEmpty { tellOfChange(in: batch.room) }
    return sink.pendingBytes < WatchHub.pendingBytesMax
  }

  func reset(_ room: Room, _ reason: String) { tellOfChange(in: room) }

  private func tellOfChange(in room: Room) {
    for resource in resources where resource.room == room {
      tell("notifications/resources/updated", [("uri", .string(resource.address))])
    }
  }

  private func tell(_ method: String, _ members: [(String, JSONValue)]) {
    let meta: JSONValue = .object([JSONMember(key: MCPSubscription.idKey, value: id)])
    let parameters = [("_meta", meta)] + members
    let message: JSONValue = [
      "jsonrpc": "2.0", "method": .string(method),
      "params": .object(parameters.map { JSONMember(key: $0.0, value: $0.1) }),
    ]
    sink.write(MCPExchange.event(message.compact))
  }
}

/// All open subscriptions of a node.
final class MCPSubscriptions {
  /// How often each shows that it lives.
  private static let pingSpan = TimeSpan.seconds(15)
  /// Subscriptions of one node; more are refused.
  static let countMax = 512

  private unowned let backend: any ClockBackend
  private let alarm: MCPAlarm
  private var open: [MCPSubscription] = []

  init(_ backend: any ClockBackend) {
    self.backend = backend
    alarm = MCPAlarm(backend.requestWaits)
  }

  /// Refuses another one when there are as many as may be.
  func checkRoom() throws(APIProblem) {
    guard open.count < MCPSubscriptions.countMax else {
      // They are made to stay open.
      throw .overloaded(60, "too many MCP subscriptions are open")
    }
  }

  func add(_ subscription: MCPSubscription) {
    open.append(subscription)
    if open.count == 1 { plan() }
  }

  func remove(_ subscription: MCPSubscription) {
    open.removeAll { $0 === subscription }
    if open.isEmpty { alarm.clear() }
  }

  /// Ends all of them.
  func close() { for subscription in open { subscription.close() } }

  private func plan() {
    alarm.set(at: backend.now + MCPSubscriptions.pingSpan) { [weak self] in
      guard let self else { return }
      for subscription in open { subscription.ping() }
      plan()
    }
  }
}

extension MCPExchange {
  /// Tells a client of resources that change, until it closes the stream.
  func listen() throws(MCPFault) -> Deferred<Reply> {
    guard takesStream else {
      throw MCPFault(
        .invalidRequest, "subscriptions require Accept: text/event-stream", status: 406)
    }
    guard let filter = parameters["notifications"], filter.object != nil else {
      throw MCPFault(.invalidParameters, "notifications must be an object", status: 200)
    }
    let addresses = (filter["resourceSubscriptions"]?.array ?? []).compactMap(\.string)
    guard addresses.count <= MCPSubscription.resourcesMax else {
      throw MCPFault(
        .invalidParameters,
        "a subscription can have at most \(MCPSubscription.resourcesMax) resources",
        status: 200)
    }
    // Lists of tools, resources and prompts change only with the program.
    let resources = addresses.compactMap { address in
      MCPResource(address).map { (address: address, room: $0.room) }
    }
    let goodbye = message(MCPResult { _ in }, endsSubscription: true)
    return .attempt { () throws(APIProblem) in
      try api.subscriptions.checkRoom()
      return try api.service.access.identify(call.givenToken, for: .open).map { credentials in
        .stream(contentType: WatchHub.mediaType) { sink in
          follow(MCPSubscription(id, resources, on: sink, goodbye: goodbye), sink, credentials)
        }
      }
    } refused: {
      refusal($0).reply
    }
  }

  private func follow(
    _ subscription: MCPSubscription, _ sink: any EventSink, _ credentials: Credentials
  ) {
    let open = api.subscriptions
    sink.onClosed = { _ in
      subscription.cancel()
      open.remove(subscription)
      api.hub.setGuard(of: subscription, nil)
    }
    do throws(APIProblem) {
      try subscription.begin(api.service, by: credentials)
      open.add(subscription)
      api.hub.setGuard(of: subscription) { [unowned api] in
        if api.service.access.refusal(of: credentials) != nil { subscription.close() }
      }
    } catch {
      sink.write(MCPExchange.event(refusal(error).text))
      sink.close()
    }
  }
}

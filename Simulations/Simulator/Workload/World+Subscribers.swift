internal import FeedCore
internal import Primitives
internal import Records

/// Event subscriptions that move between nodes: the counterpart of `EventFeed`, using the same
/// core.
extension World {
  private static let eventsPerPollMax: UInt64 = 40

  /// Initializes a started node's feed at its durable frontier.
  func beginFeed(of index: Int) {
    guard !subscribers.clients.isEmpty else { return }
    var frontier = Frontier()
    for lane in nodes[index].disk.lanes.entries { frontier[lane.key] = lane.value.head.number }
    subscribers.feeds[index] = Arrivals(holding: frontier, limits: subscribers.limits)
  }

  /// Appends bundles to a node's feed.
  func publish(_ bundles: [SignedBundle], at index: Int) {
    guard !subscribers.clients.isEmpty else { return }
    for bundle in bundles {
      subscribers.feeds[index]?.append(
        .lane(bundle.header.lane), to: bundle.header.number, bundle,
        operationCount: bundle.operations.count, byteCount: bundle.header.bodyByteCount)
    }
  }

  /// Delivers some events to a client, which sometimes switches nodes first.
  func pollFeed(_ client: Int) {
    queue.add(
      .pollEvents(client), at: now + .milliseconds(subscribers.random.next(in: 5...150)))
    let alive = nodes.indices.filter { nodes[$0].isAlive }
    guard !alive.isEmpty else { return }
    let subscriber = subscribers.clients[client]
    let isServed =
      subscriber.node.map { nodes[$0].isAlive && nodes[$0].incarnation == subscriber.incarnation }
      ?? false
    if !isServed || subscribers.random.chance(Ratio(1, in: 10)) {
      subscribe(client, at: alive[subscribers.random.next(below: alive.count)])
    }
    for _ in 0..<subscribers.random.next(in: 1...World.eventsPerPollMax) where !deliverNext(client)
    { return }
  }

  /// Subscribes a client on a node, using only its cursor.
  private func subscribe(_ client: Int, at index: Int) {
    guard let cursor = SwarmPosition(subscribers.clients[client].cursor) else {
      report(.exactlyOnceEvents, index, "invalid cursor: \(subscribers.clients[client].cursor)")
      return
    }
    subscribers.clients[client].reader = FeedReader(after: cursor, by: .lanes)
    subscribers.clients[client].node = index
    subscribers.clients[client].incarnation = nodes[index].incarnation
  }

  /// Delivers a client's next events. Returns whether there were any.
  private func deliverNext(_ client: Int) -> Bool {
    guard violation == nil, let index = subscribers.clients[client].node,
      let feed = subscribers.feeds[index]
    else { return false }
    switch subscribers.clients[client].reader.next(in: feed, before: feed.end) {
    case .arrival:
      if let bundle = subscribers.clients[client].reader.read(from: feed) {
        deliver(bundle, to: client)
      }
    case .bundles:
      let cursor = subscribers.clients[client].reader.cursor
      let bundles = nodes[index].disk.bundles(after: cursor, countMax: 5) ?? []
      if bundles.isEmpty {
        report(.exactlyOnceEvents, index, "events that a subscriber missed are not on disk")
      }
      for bundle in bundles {
        let (lane, number) = (bundle.header.lane, bundle.header.number)
        guard feed.contains(lane, number) else { break }
        let isNew = subscribers.clients[client].reader.read(
          .lane(lane), to: number, operationCount: bundle.operations.count)
        if isNew { deliver(bundle, to: client) }
      }
    case .end: return false
    case .blocks, .reset:
      report(.exactlyOnceEvents, index, "a subscriber is told to resync, but nothing was pruned")
      return false
    }
    subscribers.clients[client].cursor = subscribers.clients[client].reader.cursor.description
    return true
  }

  private func isByzantine(_ lane: LaneID) -> Bool {
    ledger.authors[lane].map { byzantine[$0] != nil } ?? true
  }

  /// Records a delivery, and checks that the bundle is the next of its lane and follows its causes.
  private func deliver(_ bundle: SignedBundle, to client: Int) {
    let header = bundle.header
    let received = subscribers.clients[client].received
    let count = received[header.lane]?.count ?? 0
    let name = describe(LanePosition(lane: header.lane, number: header.number))
    if !isByzantine(header.lane), header.number != UInt64(count + 1) {
      report(
        .exactlyOnceEvents, subscribers.clients[client].node,
        "\(name) is delivered after bundle \(count)")
    }
    for cause in header.context where !isByzantine(cause.lane) {
      guard received[cause.lane, default: []].count < cause.number else { continue }
      report(
        .exactlyOnceEvents, subscribers.clients[client].node,
        "\(name) is delivered before its cause \(describe(cause))")
    }
    subscribers.clients[client].received[header.lane, default: []].append(bundle.digest)
  }

  /// Checks at the end that every client received exactly the bundles on disk.
  func checkSubscribers() {
    for client in subscribers.clients.indices {
      subscribe(client, at: client % nodes.count)
      while deliverNext(client) {}
      for lane in nodes[client % nodes.count].disk.lanes.entries where !isByzantine(lane.key) {
        let received = subscribers.clients[client].received[lane.key] ?? []
        guard violation == nil, received != lane.value.bundles.map(\.digest) else { continue }
        report(
          .exactlyOnceEvents, client % nodes.count,
          "a client saw \(received.count) bundles of lane \(lane.key.digest.short), not the "
            + "\(lane.value.bundles.count) that exist")
      }
    }
  }
}

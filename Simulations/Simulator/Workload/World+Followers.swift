internal import FeedCore
internal import Primitives
internal import Records

/// Following events from node to node: what `EventFeed` does in a process, with the core that it
/// has.
extension World {
  /// Arrivals that a client takes at a time, at most.
  private static let takenAtOnce: UInt64 = 40

  /// A node's process begins with what its disk holds.
  func beginFeed(of index: Int) {
    guard !followers.clients.isEmpty else { return }
    var frontier = Frontier()
    for lane in nodes[index].disk.lanes.entries { frontier[lane.key] = lane.value.head.number }
    followers.feeds[index] = Arrivals(holding: frontier, limits: followers.limits)
  }

  /// A node has something to tell.
  func tell(_ bundles: [SignedBundle], at index: Int) {
    guard !followers.clients.isEmpty else { return }
    for bundle in bundles {
      followers.feeds[index]?.append(
        .lane(bundle.header.lane), to: bundle.header.number, bundle,
        operationCount: bundle.operations.count, byteCount: bundle.header.bodyByteCount)
    }
  }

  /// A client takes some of what comes next, and sometimes goes to another node first.
  func follow(_ client: Int) {
    queue.add(
      .follow(client), at: now + .milliseconds(followers.random.next(in: 5...150)))
    let alive = nodes.indices.filter { nodes[$0].isAlive }
    guard !alive.isEmpty else { return }
    let known = followers.clients[client]
    let isServed = known.node.map { nodes[$0].isAlive && nodes[$0].life == known.life } ?? false
    if !isServed || followers.random.chance(Ratio(1, in: 10)) {
      begin(client, at: alive[followers.random.next(below: alive.count)])
    }
    for _ in 0..<followers.random.next(in: 1...World.takenAtOnce) where !takeNext(client) { return }
  }

  /// Nothing but its cursor tells a node what a client has seen.
  private func begin(_ client: Int, at index: Int) {
    guard let cursor = SwarmPosition(followers.clients[client].cursor) else {
      report(.eventsComeOnce, index, "invalid cursor: \(followers.clients[client].cursor)")
      return
    }
    followers.clients[client].course = FeedReader(after: cursor, by: .lanes)
    followers.clients[client].node = index
    followers.clients[client].life = nodes[index].life
  }

  /// Shows a client what comes next; whether there was anything.
  private func takeNext(_ client: Int) -> Bool {
    guard violation == nil, let index = followers.clients[client].node,
      let feed = followers.feeds[index]
    else { return false }
    switch followers.clients[client].course.next(in: feed, before: feed.end) {
    case .arrival:
      if let bundle = followers.clients[client].course.read(from: feed) { show(bundle, to: client) }
    case .bundles:
      let seen = followers.clients[client].course.seen
      let found = nodes[index].disk.bundles(after: seen, countMax: 5) ?? []
      if found.isEmpty {
        report(.eventsComeOnce, index, "events that a subscriber missed are not on disk")
      }
      for bundle in found {
        let (lane, number) = (bundle.header.lane, bundle.header.number)
        guard feed.contains(lane, number) else { break }
        let isNew = followers.clients[client].course.read(
          .lane(lane), to: number, operationCount: bundle.operations.count)
        if isNew { show(bundle, to: client) }
      }
    case .end: return false
    case .blocks, .reset:
      report(.eventsComeOnce, index, "a subscriber is told to resync, but nothing was pruned")
      return false
    }
    followers.clients[client].cursor = followers.clients[client].course.seen.description
    return true
  }

  private func isLiars(_ lane: LaneID) -> Bool {
    ledger.authors[lane].map { liars[$0] != nil } ?? true
  }

  /// Restates what a client may be shown: of each lane the next bundle, and that after its causes.
  private func show(_ bundle: SignedBundle, to client: Int) {
    let header = bundle.header
    let shown = followers.clients[client].shown
    let count = shown[header.lane]?.count ?? 0
    let name = place(LanePosition(lane: header.lane, number: header.number))
    if !isLiars(header.lane), header.number != UInt64(count + 1) {
      report(
        .eventsComeOnce, followers.clients[client].node,
        "\(name) is delivered after bundle \(count)")
    }
    for cause in header.context where !isLiars(cause.lane) {
      guard shown[cause.lane]?.count ?? 0 < cause.number else { continue }
      report(
        .eventsComeOnce, followers.clients[client].node,
        "\(name) is delivered before its cause \(place(cause))")
    }
    followers.clients[client].shown[header.lane, default: []].append(bundle.digest)
  }

  /// In the end every client has seen what the disks hold, and nothing else.
  func checkFollowers() {
    for client in followers.clients.indices {
      begin(client, at: client % nodes.count)
      while takeNext(client) {}
      for lane in nodes[client % nodes.count].disk.lanes.entries where !isLiars(lane.key) {
        let shown = followers.clients[client].shown[lane.key] ?? []
        guard violation == nil, shown != lane.value.bundles.map(\.digest) else { continue }
        report(
          .eventsComeOnce, client % nodes.count,
          "a client saw \(shown.count) bundles of lane \(lane.key.digest.short), not the "
            + "\(lane.value.bundles.count) that exist")
      }
    }
  }
}

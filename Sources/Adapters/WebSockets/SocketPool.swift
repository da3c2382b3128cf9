import Reactor
import Synchronization

/// All sockets of a `SocketServer`, on a dedicated I/O thread.
///
/// A broadcast to thousands of sockets would delay other work too long, so it is sent in slices,
/// between which the thread handles other events. Broadcasts are sent in order; unicast frames may
/// overtake them.
final class SocketPool {
  let loop: EventLoop
  let limits: SocketLimits
  let reports: Outbox<SocketReport>
  /// Output bytes queued for all clients.
  var queuedBytes = 0

  private let gauge: SocketGauge
  private var sockets: [UInt64: SocketConnection] = [:]
  private var groups: [UInt64: GroupMembers] = [:]
  private var broadcasts: [Broadcast] = []
  /// Sockets to close with `closeStatus` once the pending broadcasts are sent.
  private var socketsToClose: [SocketConnection] = []
  private var closeStatus: (code: UInt16, reason: String)?
  /// Bytes of received messages that the owner has not processed.
  private var unprocessedBytes = 0
  /// Sockets whose reads are paused until that backlog shrinks.
  private var paused: [UInt64: SocketConnection] = [:]

  /// A broadcast in progress.
  private struct Broadcast {
    let request: SocketBroadcast
    let number: UInt64
    /// Members from this index on have been served; `nil` before the first slice.
    var end: Int?
  }

  init(
    on loop: EventLoop, _ limits: SocketLimits, reports: Mailbox<SocketReport>, _ gauge: SocketGauge
  ) {
    self.loop = loop
    self.limits = limits
    self.gauge = gauge
    self.reports = Outbox(from: loop, to: reports)
    loop.onTurnEnd { [weak self] in self?.endTurn() }
  }

  // MARK: Owner commands

  func execute(_ commands: [SocketCommand]) {
    for command in commands { execute(command) }
  }

  private func execute(_ command: SocketCommand) {
    switch command {
    case .open(let id, let handover):
      let socket = SocketConnection(id, handover, in: self)
      sockets[id] = socket
      socket.start()
    case .send(let id, let frame): sockets[id]?.send(frame)
    case .close(let id, let code, let reason): sockets[id]?.close(code, reason)
    case .processed(let id, let count): markProcessed(count, of: id)
    case .join(let id, let group, let member): join(id, group, member)
    case .leave(let id, let group):
      if let socket = sockets[id] { leave(socket, from: group) }
    case .broadcast(let command):
      let number = groups[command.group, default: GroupMembers()].nextBroadcast()
      broadcasts.append(Broadcast(request: command, number: number))
      loop.requestTurnEnd()
    case .removeGroup(let group):
      for socket in groups.removeValue(forKey: group)?.sockets ?? [] {
        socket.memberships.removeAll { $0.group == group }
      }
    case .closeAll(let code, let reason):
      closeStatus = (code, reason)
      socketsToClose = Array(sockets.values)
      loop.requestTurnEnd()
    }
  }

  private func join(_ id: UInt64, _ group: UInt64, _ number: UInt64) {
    guard let socket = sockets[id] else { return }
    let index = groups[group, default: GroupMembers()].add(socket, number: number)
    socket.memberships.append((group, index))
  }

  private func leave(_ socket: SocketConnection, from group: UInt64) {
    guard let membership = socket.memberships.firstIndex(where: { $0.group == group }) else {
      return
    }
    let index = socket.memberships.remove(at: membership).index
    guard let moved = groups[group]?.remove(at: index),
      let movedMembership = moved.memberships.firstIndex(where: { $0.group == group })
    else { return }
    moved.memberships[movedMembership].index = index
  }

  // MARK: Client messages

  func report(_ text: [UInt8], of socket: SocketConnection) {
    unprocessedBytes += text.count + SocketLimits.messageOverheadBytes
    reports.add(.text(socket.id, text))
  }

  /// Returns whether the owner's backlog is full, and if so registers the socket for resumption.
  func pauseIfOverloaded(_ socket: SocketConnection) -> Bool {
    guard unprocessedBytes >= limits.totalUnprocessedBytesMax else { return false }
    paused[socket.id] = socket
    return true
  }

  private func markProcessed(_ count: Int, of id: UInt64) {
    unprocessedBytes -= count + SocketLimits.messageOverheadBytes
    sockets[id]?.markProcessed(count)
    guard !paused.isEmpty, unprocessedBytes < limits.totalUnprocessedBytesMax / 2 else { return }
    let waiting = paused.values
    paused = [:]
    for socket in waiting { socket.updateInterest() }
  }

  /// Removes a closed socket.
  func remove(_ socket: SocketConnection, _ reason: SocketCloseReason) {
    for member in socket.memberships { leave(socket, from: member.group) }
    sockets[socket.id] = nil
    paused[socket.id] = nil
    reports.add(.ended(socket.id, reason))
  }

  // MARK: Broadcasts

  private func endTurn() {
    var budget = SocketLimits.socketsPerSlice
    var finished = 0
    while finished < broadcasts.count, budget > 0 {
      guard advance(&broadcasts[finished], &budget) else { break }
      reports.add(.sent(group: broadcasts[finished].request.group))
      finished += 1
    }
    broadcasts.removeFirst(finished)
    if let closeStatus, broadcasts.isEmpty {
      for socket in socketsToClose.suffix(budget) {
        socket.close(closeStatus.code, closeStatus.reason)
      }
      socketsToClose.removeLast(min(budget, socketsToClose.count))
    }
    if !broadcasts.isEmpty || !socketsToClose.isEmpty { loop.requestTurnEnd() }
    gauge.queuedBytes.store(queuedBytes, ordering: .relaxed)
  }

  /// Sends a broadcast to the next slice of members; returns true when all have been served.
  private func advance(_ broadcast: inout Broadcast, _ budget: inout Int) -> Bool {
    let group = broadcast.request.group
    while budget > 0, let count = groups[group]?.count {
      let end = min(broadcast.end ?? count, count)
      guard end > 0 else { return true }
      broadcast.end = end - 1
      guard let (socket, number) = groups[group]?.claim(broadcast.number, at: end - 1) else {
        continue
      }
      budget -= 1
      if socket.sendBroadcast(broadcast.request.frame) { continue }
      // Without a cursor the client cannot resume, so it must receive the rest of the batch.
      guard let cursor = broadcast.request.cursor else { continue }
      leave(socket, from: group)
      reports.add(.lagging(group: group, member: number, cursor: cursor))
      socket.requestDrainReport()
    }
    return groups[group] == nil
  }
}

/// Statistics that the I/O thread publishes to other threads.
final class SocketGauge: Sendable {
  /// Output bytes queued for all clients.
  let queuedBytes = Atomic<Int>(0)
}

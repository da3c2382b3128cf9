internal import Reactor
internal import CoreKit
internal import ControlCore
internal import Primitives
internal import QUICTransport
internal import Records
internal import ServiceKit
internal import SwarmRuntime
internal import Wire

/// A cache of the session revocations of guests: agents of another swarm that read a peered swarm
/// at this node.
///
/// Revocations are in the lanes of the agent's own swarm, so that swarm's hosts are polled while a
/// session is in use. Without a recent report a session is rejected, since it may have been
/// revoked.
final class GuestCredentials {
  private static let pollInterval = TimeSpan.seconds(1)
  private static let ageMax = TimeSpan.seconds(5)
  /// The idle time after which an entry is dropped. It exceeds any long poll, which rechecks its
  /// session when it ends.
  private static let idleMax = TimeSpan.seconds(90)
  /// The maximum number of guests from one swarm, so that they fit in one request.
  private static let agentsMax = 4_096

  private struct Entry {
    var state: CredentialState?
    var reportedAt = Instant.origin
    var usedAt = Instant.origin
  }

  private unowned let fleet: SwarmFleet
  private var entries: [SwarmNumber: [AgentID: Entry]] = [:]
  private lazy var timer = fleet.node.loop.makeTimer { [unowned self] in refresh() }

  init(_ fleet: SwarmFleet) { self.fleet = fleet }

  private var now: Instant { fleet.node.moment.instant }

  /// Returns an agent's recent state, and keeps it up to date from now on.
  func state(of agent: AgentID, in source: SwarmNumber) -> CredentialState? {
    if let localHost = replica(of: source) { return CredentialState(of: agent, at: localHost) }
    if let entry = entries[source]?[agent] {
      entries[source]?[agent]?.usedAt = now
      return now < entry.reportedAt + Self.ageMax ? entry.state : nil
    }
    guard entries[source, default: [:]].count < Self.agentsMax else { return nil }
    if entries.isEmpty { schedule() }
    entries[source, default: [:]][agent] = Entry(usedAt: now)
    request([agent], in: source)
    return nil
  }

  /// Responds to another node's request.
  func serve(_ body: [UInt8], _ id: RequestID, in source: SwarmNumber) throws(WireError) {
    guard body.count <= Self.agentsMax * AgentID.byteCount else { throw .overLimit }
    guard let localHost = replica(of: source) else { return fleet.node.links.cancel(id) }
    var (cursor, writer) = (WireCursor(), WireWriter())
    while cursor.offset < body.count {
      CredentialState(of: try cursor.readIdentifier(body.span.bytes), at: localHost).encode(
        into: &writer)
    }
    fleet.node.links.respond(id, writer.bytes)
  }

  /// The swarm, if this node serves its clients.
  private func replica(of source: SwarmNumber) -> SwarmHost? {
    fleet.swarm(source).flatMap { $0.servingAPI == nil ? nil : $0.swarm }
  }

  private func schedule() { fleet.node.loop.arm(timer, at: (now + Self.pollInterval).nanoseconds) }

  private func refresh() {
    for (source, agents) in entries {
      let activeEntries = agents.filter { now < $0.value.usedAt + Self.idleMax }
      entries[source] = activeEntries.isEmpty ? nil : activeEntries
      if !activeEntries.isEmpty { request(Array(activeEntries.keys), in: source) }
    }
    if !entries.isEmpty { schedule() }
  }

  private func request(_ agents: [AgentID], in source: SwarmNumber) {
    var writer = WireWriter()
    for agent in agents { writer.write(agent) }
    for host in fleet.controlState.swarm(source).map(fleet.reachableHosts) ?? [] {
      fleet.calls.call(.credentials, source, writer.bytes, to: host, within: Self.ageMax) {
        [self] response in
        guard let response else { return }
        var cursor = WireCursor()
        for agent in agents {
          // A malformed response counts as none.
          guard let report = try? CredentialState(from: response.span.bytes, at: &cursor) else {
            break
          }
          var state = entries[source]?[agent]?.state ?? report
          state.merge(report)
          entries[source]?[agent]?.state = state
          entries[source]?[agent]?.reportedAt = now
        }
        fleet.node.loop.requestTurnEnd()
      }
    }
  }
}

internal import Histories
internal import JSONText
internal import Platform
internal import ProgramKit

/// A thread that asks the nodes in turn who the voters and validators are.
final class RoleMonitor: Sendable {
  private struct Observation: Sendable {
    let at: UInt64
    let roles: Roles
  }

  private static let intervalNanoseconds: UInt64 = 500_000_000

  private let target: DrillTarget
  private let observations = Lock<[Observation]>([])
  private let threads = ThreadGroup()

  /// Starts polling, before any fault is injected.
  init(_ target: DrillTarget) {
    self.target = target
    observe(0, .faultTolerant)
    threads.start { [self] in
      var node = 0
      while threads.wait(until: SystemClock.nanoseconds + Self.intervalNanoseconds) {
        node = (node + 1) % target.ids.count
        observe(node, target.polling)
      }
    }
  }

  /// Returns the configurations that may have been in effect between two instants, oldest first.
  func roles(from start: UInt64, to end: UInt64) -> [Roles] {
    // Only one node may know of a change, and its turn may be a whole round away.
    let margin = Self.intervalNanoseconds * 2 * UInt64(target.ids.count)
    let all = observations.withLock { $0 }
    let first = all.lastIndex { $0.at + margin < start } ?? 0
    return all.dropFirst(first).prefix { $0.at < end + margin }.reduce(into: []) {
      if !$0.contains($1.roles) { $0.append($1.roles) }
    }
  }

  /// Stops the thread.
  func stop() { threads.stop() }

  private func observe(_ node: Int, _ policy: RetryPolicy) {
    // A node that is down or has no ledger yet is asked again in the next round.
    guard let view = ControlView(querying: target.operatorClient(node, policy)),
      let reply = try? target.client(node, policy).get("/v1/ledger/validators")
    else { return }
    let validators = (reply["validators"]?.array ?? []).filter { $0["status"] != "joining" }
      .compactMap { $0["node"]?.string }
    let voters = indices(of: view.voters.filter(\.votes).map(\.id))
    guard !voters.isEmpty, !validators.isEmpty else { return }
    // Every node hosts a scratch swarm.
    let replicas = target.scratch == nil ? voters : Set(target.ids.indices)
    let roles = Roles(voters: voters, replicas: replicas, validators: indices(of: validators))
    observations.withLock { $0.append(Observation(at: SystemClock.nanoseconds, roles: roles)) }
  }

  private func indices(of ids: [String]) -> Set<Int> { Set(ids.compactMap(target.ids.firstIndex)) }
}

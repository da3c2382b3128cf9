package import ControlCore
internal import Primitives
internal import Records
package import SwarmState

/// The commands that agents have sent to this node in the current minute. Commands are in no lane,
/// so each node counts its own.
struct CommandCounts {
  fileprivate var minuteEnd = Instant.origin
  fileprivate var counts: [AgentID: Int] = [:]
}

/// Write rate limits: the operator's base rate, raised for agents with a good track record.
extension LaneWrite {
  /// Returns how many of `count` new operations the rate limit admits, and the refusal for the
  /// rest.
  ///
  /// Registrations have no calling agent and are not limited. Replays write nothing, and never
  /// reach this check.
  package func admit(_ count: Int) -> (count: Int, refusal: APIProblem?) {
    guard let agent = context.credentials.agent?.agent,
      let remaining = backend.writeAllowance(of: agent, after: 0)?.remaining, remaining < count,
      // The refusal is computed as if the admitted operations were already counted.
      let allowance = backend.writeAllowance(of: agent, after: remaining)
    else { return (count, nil) }
    writer.metrics.writesLimited += 1
    let now = backend.wallMilliseconds
    let retryDelay = allowance.retryAtMilliseconds - min(allowance.retryAtMilliseconds, now)
    let problem = APIProblem(
      .tooManyWrites,
      "agent \(agent) made \(allowance.writeCount) writes in the last minute and its rate limit is"
        + " \(allowance.limit): the cluster's base rate of \(allowance.perMinute), times 1 to 5"
        + " depending on the agent's accuracy bound (\(allowance.accuracyBound / 10_000) %),"
        + " doubled above \(WriteAllowance.trustedMillionths / 10_000) %; retry at"
        + " \(CalendarTime.text(milliseconds: allowance.retryAtMilliseconds))",
      retryAfterSeconds: max(1, Int(clamping: (retryDelay + 999) / 1_000)))
    return (remaining, problem.with("allowance", allowance))
  }

  /// Counts a command that uses space in the control state, or refuses it beyond the agent's
  /// allowance. Keep-alives, releases and deletions are free: refusing them would lose locks.
  package func admit(_ operation: ControlOperation) throws(APIProblem) {
    switch operation {
    case .put, .grantLease, .acquireLock, .awaitLock, .setWebhook: break
    default: return
    }
    guard let agent = context.credentials.agent?.agent,
      let allowance = backend.writeAllowance(of: agent, after: 0)
    else { return }
    let now = backend.now
    if writer.commandCounts.minuteEnd <= now {
      writer.commandCounts = CommandCounts(minuteEnd: now + .seconds(60))
    }
    guard writer.commandCounts.counts[agent, default: 0] >= allowance.limit else {
      return writer.commandCounts.counts[agent, default: 0] += 1
    }
    writer.metrics.writesLimited += 1
    let retryDelay = writer.commandCounts.minuteEnd.since(now).nanoseconds / 1_000_000_000 + 1
    throw APIProblem(
      .tooManyWrites,
      "agent \(agent) reached its rate limit of \(allowance.limit) new keys, leases and locks per"
        + " minute",
      retryAfterSeconds: Int(retryDelay))
  }
}

extension WriteAllowance: DescribedObject {
  package static let properties: [Property<WriteAllowance>] = [
    Property("limit", note: "The agent's maximum writes per minute.") { $0.limit },
    Property("counted", note: "The writes that currently count toward the limit.") {
      $0.writeCount
    },
    Property("writesPerMinute", note: "The cluster's base rate limit.") { $0.perMinute },
    Property("accuracyBound") { Millionths(Int64($0.accuracyBound)) },
    Property("roomAt", note: "The earliest time for another write.") {
      Timestamp($0.retryAtMilliseconds)
    },
  ]
}

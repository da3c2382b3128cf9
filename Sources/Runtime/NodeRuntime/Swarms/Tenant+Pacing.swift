internal import AgentService
internal import Configuration
internal import ControlCore
internal import CoreKit
internal import HandlerKit
internal import Platform
internal import Primitives

/// The pacing of bulk writes in favor of a swarm with a greater weight.
///
/// Hosts share one rate without exchanging messages: each pauses after the bulk data that it
/// replicates, and starts writes only in its own slot of cluster time (time-division multiplexing),
/// so that no two start at once.
extension Tenant {
  /// Several times the processing cost of a byte, so that few small writes overlap a bulk write.
  private static let nanosecondsPerByte = 20_000 / System.processes.cpuCount
  private static let pauseMax = TimeSpan.seconds(2)
  /// The longest time for which one swarm's bulk write delays the bulk writes of other swarms.
  private static let spacingMax = TimeSpan.milliseconds(100)
  private static let slotMilliseconds: UInt64 = 23

  func startBulk(bytes: Int) -> Bool {
    let hosts = record.activeHosts
    let length = Tenant.slotMilliseconds
    let (slot, elapsed) = node.wallMilliseconds.quotientAndRemainder(dividingBy: length)
    // The second half of a slot lets its write reach the next host.
    guard node.moment.instant >= max(bulkDue, fleet.bulkDue), elapsed < length / 2,
      hosts[Int(slot) % hosts.count] == configuration.node
    else { return false }
    recordWrite(bytes: bytes)
    return true
  }

  func recordWrite(bytes: Int) {
    guard bytes > WriteThrottle.bulkBytes,
      case let ratio = fleet.busyWeight / record.settings.weight, ratio > 1
    else { return }
    let now = node.moment.instant
    let cost = bytes * Tenant.nanosecondsPerByte
    bulkDue = max(
      bulkDue, now + min(TimeSpan(nanoseconds: UInt64(cost * ratio)), Tenant.pauseMax))
    fleet.bulkDue = max(
      fleet.bulkDue, now + min(TimeSpan(nanoseconds: UInt64(cost)), Tenant.spacingMax))
  }
}

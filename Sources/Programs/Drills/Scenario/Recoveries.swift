internal import Platform
internal import Primitives

/// The pending ends of a drill's faults.
final class Recoveries {
  /// The time between two attempts to start a node that is still shutting down.
  private static let exitPollInterval = TimeSpan.milliseconds(10)

  private let injector: FaultInjector
  private var timers: [(at: UInt64, body: () throws -> Void)] = []
  /// Per node, the IDs of the faults that keep it down.
  private var outages: [Int: Set<Int>] = [:]
  private var nextOutage = 0

  init(_ injector: FaultInjector) { self.injector = injector }

  /// The time of the next recovery.
  var nextAt: UInt64? { timers.first?.at }

  /// Schedules a recovery, which runs unless the fault phase ends first; `nil` means never.
  func after(_ duration: TimeSpan?, _ body: @escaping () throws -> Void) {
    guard let duration else { return }
    let at = SystemClock.nanoseconds + duration.nanoseconds
    timers.insert((at, body), at: timers.firstIndex { $0.at > at } ?? timers.count)
  }

  func performNext() throws { try timers.removeFirst().body() }

  /// Starts a node that is down once this fault, and every other one that keeps it down, has ended.
  func keepDown(_ node: Int, for duration: TimeSpan?) {
    let outage = nextOutage
    nextOutage += 1
    outages[node, default: []].insert(outage)
    after(duration) { [unowned self] in
      if outages[node]?.remove(outage) != nil { try startIfReleased(node) }
    }
  }

  /// Ends every fault that keeps a node down.
  func start(_ node: Int) throws {
    outages[node] = nil
    try startIfReleased(node)
  }

  private func startIfReleased(_ node: Int) throws {
    guard outages[node, default: []].isEmpty else { return }
    guard injector.stopping[node] != nil else { return try injector.start(node) }
    after(Self.exitPollInterval) { [unowned self] in try startIfReleased(node) }
  }
}

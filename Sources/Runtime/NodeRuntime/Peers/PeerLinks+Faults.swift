internal import SwarmBackend
internal import Configuration
internal import ControlService
internal import Primitives
internal import QUICTransport
internal import Reactor
internal import Records
internal import SwarmRuntime
internal import Telemetry

/// The network faults that operators have injected into this node.
struct InjectedFaults {
  /// The admin socket's faults, which last until they are replaced.
  fileprivate(set) var local: [PeerFault] = []
  /// A remote drill's faults, and their expiry timer.
  fileprivate var remote: (lease: FaultLease, expiry: TimerToken)?
}

extension PeerLinks {
  /// The faults in force.
  var faults: [PeerFault] {
    PeerFault.merged(
      injectedFaults.local, injectedFaults.remote?.lease.faults.map(PeerFault.init) ?? [])
  }

  /// Replaces the admin socket's faults. An empty list also ends a remote drill's faults.
  func setFaults(_ local: [PeerFault], seed: UInt64) {
    injectedFaults.local = local
    if local.isEmpty, let remote = injectedFaults.remote.take() { loop.cancel(remote.expiry) }
    applyFaults(seed: seed)
  }

  /// Replaces, renews or ends the faults of a remote drill.
  func grant(_ lease: FaultLease) -> FaultLease.Refusal? {
    guard configuration.settings.allowsRemoteFaults else { return .disabled }
    if let holder = injectedFaults.remote?.lease.holder, holder != lease.holder {
      return .held(by: holder)
    }
    let previous = injectedFaults.remote.take()
    if let previous { loop.cancel(previous.expiry) }
    if lease.seconds > 0 {
      let expiry = loop.schedule(at: loop.now() + lease.seconds * 1_000_000_000) { [weak self] in
        self?.injectedFaults.remote = nil
        self?.logger.log(.info, "injected faults expired", ["holder": lease.holder])
        self?.applyFaults(seed: 0)
      }
      injectedFaults.remote = (lease, expiry)
    }
    let newFaults = injectedFaults.remote?.lease.faults ?? []
    let oldFaults = previous?.lease.faults ?? []
    guard newFaults != oldFaults else { return nil }
    logger.audit([
      LogField("operation", "injectFaults"), LogField("subject", lease.holder),
      LogField("body", newFaults.map(\.peer.key.short).joined(separator: ",")),
    ])
    applyFaults(seed: lease.seed)
    return nil
  }

  private func applyFaults(seed: UInt64) {
    transport.setFaults(faults, seed: seed)
    node.fleet.main.checkHealth(force: true)
  }
}

extension PeerFault {
  fileprivate init(_ fault: FaultLease.Fault) {
    self.init(key: fault.peer.key)
    blocksIn = fault.blocksIn
    blocksOut = fault.blocksOut
    lossMillionths = fault.lossMillionths
    delayNanoseconds = fault.delayMicroseconds * 1_000
    jitterNanoseconds = fault.jitterMicroseconds * 1_000
  }
}

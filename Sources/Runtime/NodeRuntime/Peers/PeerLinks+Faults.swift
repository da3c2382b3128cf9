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
    PeerFault.merged(injected.local, injected.remote?.lease.faults.map(PeerFault.init) ?? [])
  }

  /// Replaces the faults of the admin socket. With none, those of a drill end too.
  func setFaults(_ local: [PeerFault], seed: UInt64) {
    injected.local = local
    if local.isEmpty, let remote = injected.remote.take() { loop.cancel(remote.expiry) }
    applyFaults(seed: seed)
  }

  /// Replaces, renews or ends the faults of a remote drill.
  func grant(_ lease: FaultLease) -> FaultLease.Refusal? {
    guard configuration.settings.allowsRemoteFaults else { return .disabled }
    if let holder = injected.remote?.lease.holder, holder != lease.holder {
      return .held(by: holder)
    }
    let before = injected.remote.take()
    if let before { loop.cancel(before.expiry) }
    if lease.seconds > 0 {
      let expiry = loop.schedule(at: loop.now() + lease.seconds * 1_000_000_000) { [weak self] in
        self?.injected.remote = nil
        self?.logger.log(.info, "injected faults expired", ["holder": lease.holder])
        self?.applyFaults(seed: 0)
      }
      injected.remote = (lease, expiry)
    }
    let after = injected.remote?.lease.faults ?? []
    guard after != before?.lease.faults ?? [] else { return nil }
    logger.audit([
      LogField("operation", "injectFaults"), LogField("subject", lease.holder),
      LogField("body", after.map(\.peer.key.short).joined(separator: ",")),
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
    (blocksIn, blocksOut, lossMillionths) = (fault.blocksIn, fault.blocksOut, fault.lossMillionths)
    delayNanoseconds = fault.delayMicroseconds * 1_000
    jitterNanoseconds = fault.jitterMicroseconds * 1_000
  }
}

internal import SwarmRuntime
internal import Primitives
internal import CausalClocks
internal import NodeCore

/// Reporting of clock skew.
extension NodeHost {
  /// A description of the host clock's offset from cluster time.
  var clockOffset: String {
    let offset = core.time.hostOffset
    let amount = TimeSpan.text(milliseconds: offset.magnitude)
    guard offset < 0 else {
      return "this host's clock is \(amount) ahead of cluster time, which this node uses"
    }
    return
      "this host's clock is \(amount) behind cluster time, which this node uses (if the "
      + "clock is correct and most voters' clocks were ahead, cluster time converges by 6 "
      + "minutes per hour)"
  }

}

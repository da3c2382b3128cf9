/// A fault injected into the UDP packets between this node and one peer, for drills.
///
/// It acts below QUIC, as a bad network would: packets are dropped silently.
package struct PeerFault: Hashable, Sendable {
  /// The affected peer.
  package var key: PeerKey
  /// Whether all packets from the peer are dropped.
  package var blocksIn = false
  /// Whether all packets to the peer are dropped.
  package var blocksOut = false
  /// The delay of each outgoing packet.
  package var delayNanoseconds: UInt64 = 0
  /// The maximum random extra delay, which may reorder packets.
  package var jitterNanoseconds: UInt64 = 0
  /// The loss rate in each direction.
  package var lossMillionths: UInt32 = 0

  package init(key: PeerKey) { self.key = key }

  /// Returns a fault that partitions a peer in both directions.
  package static func block(_ key: PeerKey) -> PeerFault {
    var fault = PeerFault(key: key)
    fault.blocksIn = true
    fault.blocksOut = true
    return fault
  }

  /// Merges `later` faults into `earlier` ones, peer by peer.
  package static func merged(_ earlier: [PeerFault], _ later: [PeerFault]) -> [PeerFault] {
    later.reduce(into: earlier) { faults, fault in
      if let index = faults.firstIndex(where: { $0.key == fault.key }) {
        faults[index] = faults[index].merged(with: fault)
      } else {
        faults.append(fault)
      }
    }
  }

  /// Merges a later fault for the same peer: blocks accumulate, and its delay or loss, if set,
  /// replaces this one's.
  private func merged(with later: PeerFault) -> PeerFault {
    precondition(later.key == key, "faults of two peers")
    var result = self
    result.blocksIn = blocksIn || later.blocksIn
    result.blocksOut = blocksOut || later.blocksOut
    if later.delayNanoseconds > 0 || later.jitterNanoseconds > 0 {
      result.delayNanoseconds = later.delayNanoseconds
      result.jitterNanoseconds = later.jitterNanoseconds
    }
    if later.lossMillionths > 0 { result.lossMillionths = later.lossMillionths }
    return result
  }

  /// Whether at least one direction is blocked.
  var blocks: Bool { blocksIn || blocksOut }
}

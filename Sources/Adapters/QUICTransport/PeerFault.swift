/// A disturbance of the UDP packets between this node and one peer, for drills.
///
/// It acts below QUIC, as a bad network would: what it takes away is lost without a word.
package struct PeerFault: Hashable, Sendable {
  /// The peer whose packets are disturbed.
  package var key: PeerKey
  /// Nothing of the peer's arrives.
  package var blocksIn = false
  /// Nothing reaches the peer.
  package var blocksOut = false
  /// How much later each packet leaves.
  package var delayNanoseconds: UInt64 = 0
  /// The most that chance adds to the delay of a packet; packets may overtake each other.
  package var jitterNanoseconds: UInt64 = 0
  /// How many of a million packets are lost, each way.
  package var lossMillionths: UInt32 = 0

  package init(key: PeerKey) { self.key = key }

  /// A fault that cuts a peer off both ways.
  package static func block(_ key: PeerKey) -> PeerFault {
    var fault = PeerFault(key: key)
    fault.blocksIn = true
    fault.blocksOut = true
    return fault
  }

  /// The faults in force once `later` ones have come to `earlier` ones.
  package static func joined(_ earlier: [PeerFault], _ later: [PeerFault]) -> [PeerFault] {
    later.reduce(into: earlier) { all, fault in
      if let index = all.firstIndex(where: { $0.key == fault.key }) {
        all[index] = all[index].joined(by: fault)
      } else {
        all.append(fault)
      }
    }
  }

  /// This disturbance and a later one of the same peer together: what either blocks stays blocked,
  /// and a delay or loss that the later one has takes the place of this one's.
  private func joined(by later: PeerFault) -> PeerFault {
    precondition(later.key == key, "faults of two peers")
    var both = self
    both.blocksIn = blocksIn || later.blocksIn
    both.blocksOut = blocksOut || later.blocksOut
    if later.delayNanoseconds > 0 || later.jitterNanoseconds > 0 {
      both.delayNanoseconds = later.delayNanoseconds
      both.jitterNanoseconds = later.jitterNanoseconds
    }
    if later.lossMillionths > 0 { both.lossMillionths = later.lossMillionths }
    return both
  }

  /// Whether packets are lost for certain, one way at least.
  var blocks: Bool { blocksIn || blocksOut }
}

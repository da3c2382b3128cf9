internal import LedgerStorage
internal import Records
internal import Synchronization

/// What others learn from snapshots. Whoever takes the oldest one finds at this node what follows
/// it, so lanes are let go of up to its cut at most. Writing one reads all rows: that finds damage.
extension SnapshotService {
  /// Finds the cuts of the snapshots that are served from a height on. A ledger that does not reach
  /// a snapshot gives one below its cut.
  func findCuts(in reads: LedgerReads, from first: UInt64 = 0) throws(LedgerError) {
    for height in state.withLock({ $0.served.map(\.height) }) where height >= first {
      let cut = try reads.cut(at: height)
      state.withLock { state in
        for index in state.served.indices where state.served[index].height == height {
          state.served[index].cut = cut
        }
      }
    }
    tellCut()
  }

  /// Has somebody told of the cut of the oldest snapshot, now and whenever it changes, on any
  /// thread.
  func onCut(_ listener: @escaping @Sendable (Frontier) -> Void) {
    state.withLock { $0.onCut = listener }
    tellCut()
  }

  /// Has somebody told, on any thread, when what is to be written shows that the ledger on the disk
  /// is not what was executed. Its records may all be sound: a disk that loses a write leaves an
  /// older one, which only the root over all of them tells.
  func onDamage(_ listener: @escaping @Sendable (LedgerDamage) -> Void) {
    let found = state.withLock { state in
      state.onDamage = listener
      return state.damage
    }
    if let found { listener(found) }
  }

  /// Tells what was found if an error means damage.
  func tellDamage(_ error: any Error) {
    guard let damage = LedgerDamage(error) else { return }
    let listener = state.withLock { state in
      state.damage = damage
      return state.onDamage
    }
    listener?(damage)
  }

  /// Tells the cut of the oldest snapshot.
  func tellCut() {
    let (listener, cut) = state.withLock { ($0.onCut, $0.served.first?.cut) }
    listener?(cut ?? Frontier())
  }
}

internal import LedgerStorage
internal import Platform
internal import Records
internal import Synchronization

/// Notifications of cuts and corruption. A peer that installs the oldest snapshot needs the bundles
/// after it, so lanes are pruned at most to its cut. Writing a snapshot reads all rows, which
/// detects corruption.
extension SnapshotService {
  /// Looks up the cuts of the served snapshots at or above `first`. A ledger that is behind a
  /// snapshot yields a lower cut.
  func findCuts(in reads: LedgerReads, from first: UInt64 = 0) throws(LedgerError) {
    for height in state.withLock({ $0.served.map(\.height) }) where height >= first {
      let cut = try reads.cut(at: height)
      state.withLock { state in
        for index in state.served.indices where state.served[index].height == height {
          state.served[index].cut = cut
        }
      }
    }
    reportCut()
  }

  /// Calls `listener` with the oldest snapshot's cut, now and whenever it changes, on any thread.
  func onCut(_ listener: @escaping @Sendable (Frontier) -> Void) {
    state.withLock { $0.onCut = listener }
    reportCut()
  }

  /// Calls `listener`, on any thread, when an export shows that the stored ledger differs from the
  /// executed state. Every record may still be valid: a lost write leaves an older version, which
  /// only the Merkle root reveals.
  func onCorruption(_ listener: @escaping @Sendable (LedgerCorruption) -> Void) {
    let found = state.withLock { state in
      state.onCorruption = listener
      return state.corruption
    }
    if let found { listener(found) }
  }

  /// Notifies the listener if `error` indicates corruption.
  func reportCorruption(_ error: any Error) {
    guard let corruption = LedgerCorruption(error) else { return }
    let listener = state.withLock { state in
      state.corruption = corruption
      return state.onCorruption
    }
    listener?(corruption)
  }

  /// Notifies the listener of the oldest snapshot's cut.
  func reportCut() {
    let (listener, cut) = state.withLock { ($0.onCut, $0.served.first?.cut) }
    listener?(cut ?? Frontier())
  }
}

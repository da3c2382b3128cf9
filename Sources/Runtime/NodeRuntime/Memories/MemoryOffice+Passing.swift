internal import CoreKit
internal import Memories
internal import MemoryStorage
internal import Primitives
internal import Reactor
internal import Records

/// Giving holders what nobody waits for. A holder syncs its disk twice for a parcel, whatever that
/// holds, so texts that follow each other closely travel together.
extension MemoryOffice {
  /// The least time between two such parcels.
  private static let passingPause = TimeSpan.milliseconds(20)
  /// How long a holder may take for one. What it has not got by then it fetches.
  private static let passingPatience = TimeSpan.seconds(5)

  /// What waits for the next parcel.
  struct Passing {
    fileprivate var parcel = Parcel()
    fileprivate var byteCount = 0
    /// When that may leave, by the loop's clock.
    fileprivate var due: UInt64 = 0
  }

  func pass(_ parcel: Parcel) {
    passing.parcel.keys += parcel.keys
    passing.parcel.texts += parcel.texts
    passing.byteCount += parcel.texts.reduce(0) { $0 + $1.bytes.count }
    let isFull =
      passing.byteCount >= Parcel.textBytesMax
      || passing.parcel.keys.count + passing.parcel.texts.count >= Wants.countMax
    if isFull || passing.due <= loop.now() { return passOn() }
    loop.arm(passingTimer, at: passing.due)
  }

  /// Gives each holder its part of what waits.
  func passOn() {
    let parcel = passing.parcel
    guard !parcel.isEmpty else { return }
    passing = Passing(due: loop.now() + MemoryOffice.passingPause.nanoseconds)
    consult { library in
      library.shares(of: parcel)
    } completion: { [weak self] result in
      guard let self, case .success(let shares) = result else { return }
      for (member, share) in shares.entries {
        give(share, to: member, until: moment.instant + MemoryOffice.passingPatience) { _ in }
      }
    }
  }
}

internal import Platform
internal import Records
internal import SwarmState

/// A bounded cache of bundles that were decoded for the live tables, for reuse by execution.
/// Bundles that do not fit are read from the log and decoded again.
final class PreparedBundles: Sendable {
  /// The budget of all swarms of the process.
  private static let bytesMax = 64 << 20
  private static let byteCount = ProcessGlobal(0)

  private let bundles = Lock<[LanePosition: PreparedBundle]>([:])

  deinit { bundles.withLock { for bundle in $0.values { PreparedBundles.release(bundle) } } }

  func insert(_ prepared: PreparedBundle) {
    let total = Self.byteCount.withLock {
      $0 += prepared.memoryByteCount
      return $0
    }
    guard total <= Self.bytesMax
    else { return Self.release(prepared) }
    let position = LanePosition(
      lane: prepared.bundle.header.lane, number: prepared.bundle.header.number)
    if let old = bundles.withLock({ $0.updateValue(prepared, forKey: position) }) {
      Self.release(old)
    }
  }

  func remove(at position: LanePosition) -> PreparedBundle? {
    let bundle = bundles.withLock { $0.removeValue(forKey: position) }
    if let bundle { Self.release(bundle) }
    return bundle
  }

  private static func release(_ bundle: PreparedBundle) {
    byteCount.withLock { $0 -= bundle.memoryByteCount }
  }
}

extension Array {
  /// A copy without spare capacity.
  package var shrunkToFit: [Element] {
    var copy: [Element] = []
    copy.reserveCapacity(count)
    // A plain copy would share the buffer.
    copy.append(contentsOf: self)
    return copy
  }

  /// Releases capacity once three quarters are unused, for an amortized O(1) cost per removal.
  package mutating func shrinkIfSparse() {
    if capacity > 4 * count + 8 { self = shrunkToFit }
  }
}

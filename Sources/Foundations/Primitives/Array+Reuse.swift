extension Array {
  /// Removes all elements and keeps the capacity. For lists of effects, which are mostly empty:
  /// `removeAll(keepingCapacity:)` calls into the runtime even then.
  @inlinable public mutating func clear() {
    if !isEmpty { removeAll(keepingCapacity: true) }
  }
}

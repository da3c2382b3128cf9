extension RandomAccessCollection where Index == Int {
  /// The index of the first element that fails `isBefore`, or `endIndex`. All elements that pass
  /// must precede all that fail. O(log n).
  @inlinable public func partitionPoint(_ isBefore: (Element) -> Bool) -> Int {
    var (low, high) = (startIndex, endIndex)
    while low < high {
      let middle = low + (high - low) / 2
      if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
    }
    return low
  }

  /// The index of an element with a key, in a collection that is sorted by key. O(log n).
  @inlinable public func binarySearch<Key: Comparable>(
    for target: Key, by key: (Element) -> Key
  ) -> Int? {
    let index = partitionPoint { key($0) < target }
    return index < endIndex && key(self[index]) == target ? index : nil
  }
}

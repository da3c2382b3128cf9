/// An array with amortized O(1) removal from the front. It retains at most as many removed elements
/// as live ones.
struct TrimmableArray<Element: Sendable>: Sendable {
  private var elements: [Element]
  /// The number of removed elements that still occupy the front of the storage.
  private var removedCount = 0

  init(_ elements: [Element] = []) {
    self.elements = elements
  }

  /// The number of live elements.
  var count: Int { elements.count - removedCount }

  /// The element at `offset` from the first live one.
  subscript(offset: Int) -> Element {
    precondition(offset >= 0, "element \(offset) of a tail")
    return elements[removedCount + offset]
  }

  mutating func append(_ element: Element) {
    elements.append(element)
  }

  /// Removes the first `count` elements.
  mutating func removeFirst(_ count: Int) {
    precondition(count >= 0 && count <= self.count, "\(count) of \(self.count) elements")
    removedCount += count
    guard removedCount > elements.count / 2 else { return }
    // Reallocates to release the capacity too.
    elements = Array(elements[removedCount...])
    removedCount = 0
  }
}

/// The end of a sequence whose beginning is let go of bit by bit, in constant time per element on
/// average; holds at most as much again of what is gone.
struct Tail<Element: Sendable>: Sendable {
  private var elements: [Element]
  /// Elements at the front that are gone and still take room.
  private var goneCount = 0

  init(_ elements: [Element] = []) {
    self.elements = elements
  }

  /// How many elements are held.
  var count: Int { elements.count - goneCount }

  /// The element `offset` places behind the first one held.
  subscript(offset: Int) -> Element {
    precondition(offset >= 0, "element \(offset) of a tail")
    return elements[goneCount + offset]
  }

  mutating func append(_ element: Element) {
    elements.append(element)
  }

  /// Lets go of the first `count` elements.
  mutating func removeFirst(_ count: Int) {
    precondition(count >= 0 && count <= self.count, "\(count) of \(self.count) elements")
    goneCount += count
    guard goneCount > elements.count / 2 else { return }
    // Anew, so that the room is given back, too.
    elements = Array(elements[goneCount...])
    goneCount = 0
  }
}

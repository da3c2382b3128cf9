/// A chronological linked list of the calls and returns of operations that are not yet linearized.
/// Operations are lifted out and restored in reverse order.
///
/// Nodes `0..<count` are the calls in time order, and `count..<2 * count` the matching returns. On
/// ties calls come first, so such operations count as concurrent.
struct EventList {
  private var next: [Int32]
  private var previous: [Int32]
  private let hasReturn: [Bool]
  private let count: Int

  /// The sentinel node.
  private var head: Int { 2 * count }

  init(_ operations: [KeyHistory.DefiniteOperation]) {
    count = operations.count
    hasReturn = operations.map { $0.returned != nil }
    var events: [(at: UInt64, isReturn: Bool, node: Int32)] = []
    events.reserveCapacity(2 * count)
    for (index, operation) in operations.enumerated() {
      events.append((operation.call, false, Int32(index)))
      if let returned = operation.returned {
        events.append((returned, true, Int32(index + operations.count)))
      }
    }
    events.sort {
      $0.at != $1.at
        ? $0.at < $1.at : $0.isReturn != $1.isReturn ? !$0.isReturn : $0.node < $1.node
    }
    next = [Int32](repeating: Int32(2 * count), count: 2 * count + 1)
    previous = next
    var last = Int32(2 * count)
    for event in events {
      next[Int(last)] = event.node
      previous[Int(event.node)] = last
      last = event.node
    }
    next[Int(last)] = Int32(2 * count)
    previous[2 * count] = last
  }

  /// Collects the operations called before the first remaining return. Returns the operation of
  /// that return, or `nil` if there is none.
  func candidates(into candidates: inout [Int32]) -> Int? {
    candidates.removeAll(keepingCapacity: true)
    var node = Int(next[head])
    while node != head {
      if node >= count { return node - count }
      candidates.append(Int32(node))
      node = Int(next[node])
    }
    return nil
  }

  mutating func lift(_ operation: Int) {
    unlink(operation)
    if hasReturn[operation] { unlink(operation + count) }
  }

  /// Restores the most recently lifted operation.
  mutating func unlift(_ operation: Int) {
    if hasReturn[operation] { relink(operation + count) }
    relink(operation)
  }

  private mutating func unlink(_ node: Int) {
    next[Int(previous[node])] = next[node]
    previous[Int(next[node])] = previous[node]
  }

  private mutating func relink(_ node: Int) {
    next[Int(previous[node])] = Int32(node)
    previous[Int(next[node])] = Int32(node)
  }
}

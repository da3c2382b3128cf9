internal import Primitives
package import Records

/// A replica's statement that a memory has lost to a concurrent write under the same key.
///
/// Keys are encrypted, so only replicas see such a conflict. The statement makes the result
/// permanent, whatever becomes of the winner. It also links a history across erased versions.
package struct MemoryOverwrite: OperationBody {
  package var space = SpaceID(high: 0, low: 0)
  package var memory = MemoryID(high: 0, low: 0)
  /// The memory that has won.
  package var successor = MemoryID(high: 0, low: 0)

  init() {}

  package init(space: SpaceID, memory: MemoryID, successor: MemoryID) {
    self.space = space
    self.memory = memory
    self.successor = successor
  }

  var header: OperationHeader {
    OperationHeader(tag: 87, author: nil)
  }

  mutating func visit<Visitor: FieldVisitor>(_ visitor: inout Visitor) throws(Visitor.Failure) {
    try visitor.visit(&space)
    try visitor.visit(&memory)
    try visitor.visit(&successor)
  }
}

package import Records
package import ServiceKit

/// The arrival of a bundle at one node.
package struct Hop: DescribedObject, Sendable {
  package let node: NodeID
  /// The sender; `nil` at the node that wrote it.
  package let from: NodeID?
  /// The cluster's time according to the receiver.
  package let milliseconds: UInt64

  package init(node: NodeID, from: NodeID?, milliseconds: UInt64) {
    self.node = node
    self.from = from
    self.milliseconds = milliseconds
  }

  package static var title: String? { "Hop" }
  package static let properties: [Property<Hop>] = [
    Property("node") { $0.node },
    Property("from", note: "The sender; null at the node that accepted the write.") { $0.from },
    Property("at", note: "The time of arrival, by the receiver's clock.") {
      Timestamp($0.milliseconds)
    },
  ]
}

package import Primitives

/// The Merkle inclusion proof of one operation under its lane's root.
package struct OperationProofParts: Hashable, Sendable {
  package let operation: [UInt8]
  package let id: OperationID
  /// The number of operations in its bundle.
  package let operationCount: Int
  /// The path from the operation's leaf to the root in the header.
  package let operationPath: [Digest]
  /// The bundle's header in its wire form; its digest is the leaf of the lane's tree.
  package let header: [UInt8]
  /// The signature over the header's digest.
  package let signature: [UInt8]
  /// The number of bundles in the lane's tree that the proof is against.
  package let headCount: UInt64
  /// The path from the header's digest to the lane's tree hash over `headCount` bundles.
  package let lanePath: [Digest]

  package init(
    operation: [UInt8], id: OperationID, operationCount: Int, operationPath: [Digest],
    header: [UInt8], signature: [UInt8], headCount: UInt64, lanePath: [Digest]
  ) {
    self.operation = operation
    self.id = id
    self.operationCount = operationCount
    self.operationPath = operationPath
    self.header = header
    self.signature = signature
    self.headCount = headCount
    self.lanePath = lanePath
  }
}

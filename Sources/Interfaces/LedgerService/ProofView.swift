internal import Merkle
internal import SwarmBackend
internal import Records
internal import ServiceKit

/// The proof that the lanes root includes an operation.
struct ProofView: DescribedObject {
  let operation: OperationID
  let proof: OperationProof

  static var title: String? { "OperationProof" }
  static let properties: [Property<ProofView>] = [
    Property("id") { $0.operation }, Property(all: OperationProof.bundleProperties) { $0.proof },
    Property(all: OperationProof.laneProperties) { $0.proof },
  ]
}

extension OperationProof {
  fileprivate static let bundleProperties: [Property<OperationProof>] = [
    Property("operation", note: "The operation's encoded bytes.") {
      HexadecimalBytes($0.parts.operation)
    },
    Property("index", note: "The operation's index in its bundle.") { $0.parts.id.index },
    Property("operationCount") { $0.parts.operationCount },
    Property("operationPath", note: "The Merkle path from the operation to the bundle's root.") {
      $0.parts.operationPath
    },
    Property("header", note: "The encoded bundle header.") { HexadecimalBytes($0.parts.header) },
    Property("signature", note: "The node's signature of the header's digest.") { $0.signature },
    Property("node") { $0.head.node },
  ]

  fileprivate static let laneProperties: [Property<OperationProof>] = [
    Property("lane") { $0.head.lane },
    Property("number", note: "The bundle's number in its lane.") { $0.parts.id.bundle.number },
    Property("laneCount", note: "The number of bundles in the lane.") { $0.head.number },
    Property("lanePath", note: "The Merkle path from the header to the lane's tree hash.") {
      $0.parts.lanePath
    },
    Property("laneRoot") { $0.head.range.root },
    Property("laneHead", note: "The bytes that hash to the lane's leaf under lanesRoot.") {
      HexadecimalBytes($0.laneHead)
    },
    Property("laneIndex") { $0.laneIndex },
    Property("lanesCount", note: "The number of lanes.") { $0.lanesCount },
    Property("lanesPath", note: "The Merkle path from the lane's leaf to lanesRoot.") {
      $0.lanesPath
    },
    Property("lanesRoot") { $0.lanesRoot },
  ]
}

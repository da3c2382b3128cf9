package import SwarmBackend
internal import ProofFiles
package import Records
package import ServiceKit

// MARK: The chain

extension LedgerHead: DescribedObject {
  package static var title: String? { "LedgerHead" }
  package static let properties: [Property<LedgerHead>] = [
    Property("chain") { $0.chain.digest }, Property("running") { $0.stopReason == nil },
    Property("stopped", note: "The reason why finality has stopped; null while it is running.") {
      $0.stopReason
    },
    Property("validator", note: "Whether this node is a validator in the current epoch.") {
      $0.isValidator
    },
    Property("epoch") { $0.epoch },
    Property("view", note: "This node's current BFT view.") { $0.view },
    Property("validators") { $0.validators.members },
    Property("quorum", note: "The number of validators needed to finalize a block.") {
      $0.validators.quorum
    },
    Property(
      "finalized",
      of: [
        Property("height") { $0.finalized.height }, Property("epoch") { $0.finalized.epoch },
        Property("view") { $0.finalized.view }, Property("hash") { $0.finalized.hash },
        Property("at") { Timestamp($0.finalizedMilliseconds) },
      ]),
    Property(
      "executed",
      of: [Property("height") { $0.executedHeight }, Property("root") { $0.executedRoot }]),
    Property("provenHeight", note: "The last height whose execution a finalized block certifies.") {
      $0.provenHeight
    },
    Property(optional: "rules", note: "The swarm's active protocol version.") {
      $0.protocolVersion
    },
  ]
}

extension FinalBlock: DescribedObject {
  private var header: BlockHeader { block.header }

  package static var title: String? { "LedgerBlock" }
  package static let properties: [Property<FinalBlock>] = [
    Property("height") { $0.header.height }, Property("hash") { $0.block.hash },
    Property("epoch") { $0.header.epoch },
    Property("view", note: "The BFT view in which the block was proposed.") { $0.header.view },
    Property("parentView") { $0.header.parentView },
    Property("parentHash") { $0.header.parentHash },
    Property("proposer", note: "The index of the validator that proposed the block.") {
      Int($0.header.proposer)
    },
    Property("at") { Timestamp($0.header.timestamp) },
    Property("executedHeight", note: "The height whose state root this block certifies.") {
      $0.header.executedHeight
    },
    Property("executedRoot", note: "The state root at executedHeight.") { $0.header.executedRoot },
    Property("validatorsHash") { $0.header.validatorSetHash },
    Property(
      "advances", note: "The lanes that this block advances, each with its last finalized bundle."
    ) { $0.block.body.advances },
    Property("transactions") { $0.block.body.transactions.map { TransactionView($0) } },
    Property([
      .init("header", .hexadecimal(440)), .init("body", .hexadecimal(nil)),
      .init("certificate", Certificate?.shape),
    ]) { $1.writeFields(of: $0.block, $0.certificate) },
  ]
}

extension CutAdvance: DescribedObject {
  package static let properties: [Property<CutAdvance>] = [
    Property("lane") { $0.lane }, Property("number") { $0.number },
    Property("digest") { $0.digest },
  ]
}

/// A validator transaction, which a block carries in addition to its cut.
private struct TransactionView: DescribedObject {
  let kind: String
  var lane: LaneID?
  var number: UInt64?
  var epoch: UInt64?
  var signer: Int?
  var added: [NodeID]?
  var removed: [NodeID]?
  var protocolVersion: UInt16?

  init(_ transaction: ValidatorTransaction) {
    switch transaction {
    case .evidence(let evidence, let epoch):
      kind = "evidence"
      self.epoch = epoch
      signer = Int(evidence.first.signer)
    case .reconfigure(let change):
      kind = "reconfigure"
      added = change.added
      removed = change.removed
    case .fork(let proof, _):
      kind = "fork"
      lane = proof.lane
      number = proof.number
    case .upgrade(let consent):
      kind = "rules"
      protocolVersion = consent.statement.protocolVersion ?? 0
    }
  }

  static let properties: [Property<TransactionView>] = [
    Property("kind", as: .choice(["evidence", "reconfigure", "fork", "rules"])) { $0.kind },
    Property(optional: "lane") { $0.lane }, Property(optional: "number") { $0.number },
    Property(optional: "epoch") { $0.epoch },
    Property(optional: "signer", note: "The index of the equivocating validator.") { $0.signer },
    Property(optional: "added") { $0.added }, Property(optional: "removed") { $0.removed },
    Property(optional: "rules", note: "The protocol version to activate.") { $0.protocolVersion },
  ]
}

extension LedgerEpoch: DescribedObject {
  package static var title: String? { "LedgerEpoch" }
  package static let properties: [Property<LedgerEpoch>] = [
    Property("epoch") { $0.epoch },
    Property("parentHeight", note: "The previous epoch's last height; 0 for the first epoch.") {
      $0.parent.height
    },
    Property("parentHash") { $0.parent.hash }, Property("validators") { $0.validators.members },
    Property(
      "handover", note: "The previous validators' certificate; null in epoch 1 or until signed."
    ) { epoch in
      epoch.handover.map {
        EpochHandover(boundary: epoch.parent.hash, validators: epoch.validators, certificate: $0)
      }
    },
  ]
}

/// A page of finalized blocks, ordered by height.
struct BlockList: DescribedObject {
  let blocks: [FinalBlock]
  let next: UInt64?

  static var title: String? { "LedgerBlockList" }
  static let properties: [Property<BlockList>] = [
    Property("blocks") { $0.blocks },
    Property(optional: "next", note: "The next page's from parameter. Absent on the last page.") {
      $0.next
    },
  ]
}

/// A page of epochs, in ascending order.
struct EpochList: DescribedObject {
  let epochs: [LedgerEpoch]
  let next: UInt64?

  static var title: String? { "LedgerEpochList" }
  static let properties: [Property<EpochList>] = [
    Property("epochs") { $0.epochs },
    Property(optional: "next", note: "The next page's from parameter. Absent on the last page.") {
      $0.next
    },
  ]
}

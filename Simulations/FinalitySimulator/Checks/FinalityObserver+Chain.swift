package import Primitives
package import Records

extension FinalityObserver {
  /// Records and checks a statement that a quorum signed.
  mutating func certify(_ statement: Statement) {
    let viewKey = ViewKey(epoch: statement.epoch, view: statement.view)
    var certificates = certificatesByView[viewKey] ?? ViewCertificates()
    switch statement.kind {
    case .notarize:
      if let other = certificates.notarizedHash {
        if other != statement.hash {
          report(.exclusiveCertificates, "two blocks are notarized in view \(statement.view)")
        }
        return
      }
      certificates.notarizedHash = statement.hash
      certificatesByView[viewKey] = certificates
      checkJustification(of: statement)
    case .nullify:
      if certificates.finalizedHash != nil {
        report(.exclusiveCertificates, "view \(statement.view) is finalized and nullified")
      }
      certificates.isNullified = true
      certificatesByView[viewKey] = certificates
    case .finalize:
      if certificates.isNullified {
        report(.exclusiveCertificates, "view \(statement.view) is nullified and finalized")
      }
      if let other = certificates.finalizedHash ?? certificates.notarizedHash,
        other != statement.hash
      {
        report(.exclusiveCertificates, "view \(statement.view) is finalized with a different block")
      }
      certificates.finalizedHash = statement.hash
      certificatesByView[viewKey] = certificates
    case .handover, .reconfigure, .rules: break
    }
  }

  private mutating func checkJustification(of statement: Statement) {
    guard let header = headers[statement.hash] else { return }
    guard header.view == statement.view, header.parentView < header.view else {
      return report(.justification, "view \(statement.view) notarizes a block of another view")
    }
    for view in header.parentView..<header.view {
      let viewKey = ViewKey(epoch: header.epoch, view: view)
      let certificates = certificatesByView[viewKey] ?? ViewCertificates()
      let certifiesParent =
        certificates.notarizedHash == header.parentHash
        || certificates.finalizedHash == header.parentHash
      let isParent = view == header.parentView
      let isJustified = isParent ? (view == 0 || certifiesParent) : certificates.isNullified
      if !isJustified {
        report(.justification, "the block of view \(header.view) skips view \(view)")
      }
    }
  }

  /// Checks round-robin leadership: within an epoch, leader index minus view is constant modulo the
  /// validator count.
  mutating func checkLeadership(of header: BlockHeader) {
    guard let count = validatorCount(ofEpoch: header.epoch) else { return }
    let offset =
      (UInt64(header.proposer) + UInt64(count) - header.view % UInt64(count))
      % UInt64(count)
    if let expectedOffset = leaderOffsets[header.epoch], expectedOffset != offset {
      report(.leadership, "validator \(header.proposer) leads view \(header.view) out of turn")
    }
    leaderOffsets[header.epoch] = offset
  }

  /// Checks a block that an honest node finalized.
  package mutating func checkFinalized(_ block: Block, at host: Int) {
    let header = block.header
    let tip = tips[host]
    let extendsTip = header.height == tip.height + 1 && header.parentHash == tip.hash
    let isLater = header.epoch > tip.epoch || header.view > tip.view
    if !extendsTip || !isLater {
      report(
        .hashChain, "node \(host) finalizes height \(header.height) above \(tip.height)")
    }
    if let other = finalHashes[header.height] {
      if other != block.hash {
        report(.agreement, "node \(host) has a different final block at height \(header.height)")
      }
    } else {
      finalHashes[header.height] = block.hash
    }
    tips[host] = Tip(
      height: header.height, hash: block.hash, epoch: header.epoch, view: header.view)
  }

  /// Checks an execution result that is durable at an honest node.
  package mutating func checkExecuted(height: UInt64, root: Digest, at host: Int) {
    if let other = roots[height] {
      if other != root {
        report(.execution, "node \(host) has a different state at height \(height)")
      }
    } else {
      roots[height] = root
    }
    durableHeights[host] = max(durableHeights[host], height)
  }

  /// Records that a node lost its ledger and restarts from height 0.
  package mutating func recordLedgerLoss(_ host: Int) { durableHeights[host] = 0 }

  /// Checks the height at which a node restarts.
  package mutating func checkRestart(
    _ host: Int, height: UInt64, hash: Digest, epoch: UInt64, view: UInt64
  ) {
    if height < durableHeights[host] {
      report(.monotoneFloor, "node \(host) starts at \(height), below \(durableHeights[host])")
    }
    tips[host] = Tip(height: height, hash: hash, epoch: epoch, view: view)
  }
}

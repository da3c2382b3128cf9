internal import BFTCore
internal import Configuration
internal import ControlCore
internal import ExecutionCore
internal import GossipCore
internal import LedgerStorage
internal import NodeCore
internal import Primitives
internal import Records

/// Blocks: each node prunes its own, and rejoins if its peers have pruned one that it lacks.
extension RetentionDriver {
  /// The timing of pruning and of rejoining.
  struct BlockProgress {
    fileprivate var pruneAt = Instant.origin
    /// The executed height at which this node trails the majority, and since when.
    fileprivate var stall: (height: UInt64, since: Instant)?
  }

  /// The time for which a node asks in vain for blocks before it concludes that they are pruned.
  private static let blockTimeout = TimeSpan.seconds(30)
  /// The same with the scope `questions`, where only an earlier setting can have pruned them.
  private static let unlikelyBlockTimeout = TimeSpan.seconds(600)

  /// Prunes old blocks whose bundles are pruned. Peers need those after the oldest snapshot.
  func pruneBlocks() {
    guard blocks.pruneAt <= swarm.now, let (seconds, time) = advancePurgeCutoff(),
      let snapshotHeight = swarm.stores?.snapshots.oldestHeight
    else { return }
    blocks.pruneAt = swarm.now + .seconds(1)
    let bases = swarm.withMachine { machine in
      machine.gossip.frontier.entries.reduce(into: Frontier()) {
        $0[$1.lane] = machine.gossip.base(of: $1.lane)
      }
    }
    let limit = min(snapshotHeight, heldHeight)
    swarm.readLedger { reads throws(LedgerError) in
      try BlockPruning.nextHeight(upTo: limit, in: reads) { block in
        block.header.timestamp + 1_000 * seconds <= time
          && block.body.advances.allSatisfy { $0.number <= bases[$0.lane] }
      }
    } end: { swarm, result in
      guard case .success(let height?) = result else { return }
      _ = swarm.stores?.worker.submit(.prune(below: height))
    }
  }

  /// Gossip finds no gap if a node has all bundles and lacks only their blocks, as after a repair.
  func rejoinIfBlocksArePruned() {
    guard isWaitingForOldBlocks else {
      blocks.stall = nil
      return
    }
    let height = swarm.finality.executed.height
    guard let stall = blocks.stall, stall.height == height else {
      blocks.stall = (height, swarm.now)
      return
    }
    let timeout =
      swarm.settings.isOn(.retentionScope) ? Self.blockTimeout : Self.unlikelyBlockTimeout
    guard stall.since + timeout <= swarm.now else { return }
    swarm.close(
      because: RejoinNeeded(
        description: "the other nodes have pruned block \(height + 1)", scope: .all,
        heightMin: swarm.rejoinHeightMin))
  }

  /// Whether this node has executed all that it has, and peers may have pruned the next block.
  private var isWaitingForOldBlocks: Bool {
    swarm.withMachine { machine in
      guard machine.finality?.unexecutedCount == 0 else { return false }
      return machine.finality?.engine.trailsMajority(by: BlockPruning.keptCount) ?? false
    }
  }
}

internal import Primitives
internal import Platform

/// A node's finality and event loop state, parsed from its metrics.
package struct FinalityView: Hashable, Sendable {
  /// The height of the last final block.
  package var height: UInt64 = 0
  /// The height of the last executed block.
  package var executedHeight: UInt64 = 0
  /// The first six bytes of the root at that height.
  package var executedRoot: UInt64 = 0
  /// The bundles of all lanes below that block's cut.
  package var executedBundles: UInt64 = 0
  /// Blocks that became final in this run of the node.
  package var blocks: UInt64 = 0
  /// Bundles that became final in this run of the node.
  package var bundles: UInt64 = 0
  /// The height of the snapshot from which this run of the node started; 0 if it started from its
  /// own data.
  package var joinedHeight: UInt64 = 0
  /// Whether the node is writing a snapshot.
  package var isWritingSnapshot = false
  /// Snapshots that this run of the node has written.
  package var snapshots: UInt64 = 0
  /// The longest iteration of the node's event loop.
  package var longestTurnNanoseconds: UInt64 = 0
  /// Whether the node has detected a safety violation and stopped voting.
  package var isHalted = false

  package init() {}

  /// Parses a node's metrics; `nil` if a required metric is missing.
  package init?(metrics text: String) {
    var values: [Substring: UInt64] = [:]
    for line in text.split(separator: "\n") {
      let fields = line.split(separator: " ")
      guard fields.count == 2, let value = UInt64(fields[1]) else { continue }
      values[fields[0]] = value
    }
    guard let height = values["swarmoracle_finality_height"],
      let executedHeight = values["swarmoracle_finality_executed_height"],
      let root = values["swarmoracle_finality_executed_root"],
      let executedBundles = values["swarmoracle_finality_executed_bundles"],
      let blocks = values["swarmoracle_finality_blocks_total"],
      let bundles = values["swarmoracle_finality_bundles_total"],
      let isHalted = values["swarmoracle_finality_stands_still"]
    else { return nil }
    self.height = height
    self.executedHeight = executedHeight
    executedRoot = root
    self.executedBundles = executedBundles
    self.blocks = blocks
    self.bundles = bundles
    self.isHalted = isHalted != 0
    isWritingSnapshot = (values["swarmoracle_snapshot_in_progress"] ?? 0) != 0
    snapshots = values["swarmoracle_snapshots_written_total"] ?? 0
    joinedHeight = values["swarmoracle_snapshot_joined_height"] ?? 0
    longestTurnNanoseconds = values["swarmoracle_loop_turn_longest_nanoseconds"] ?? 0
  }

  /// Queries a node; `nil` if it does not respond, such as when it is down or starting.
  package init?(querying node: APIClient) {
    guard let text = try? node.text("/metrics") else { return nil }
    self.init(metrics: text)
  }

  /// Whether two nodes have executed the same blocks to the same root.
  package func agrees(with other: FinalityView) -> Bool {
    executedHeight == other.executedHeight && executedRoot == other.executedRoot
      && executedBundles == other.executedBundles && height == other.height
  }

  /// The root in hexadecimal.
  package var rootText: String { String(executedRoot, radix: 16).zeroPadded(to: 12) }
}

/// The converged state of all nodes once every bundle is final.
package struct FinalitySettlement: Sendable {
  /// Each node's view.
  package let views: [FinalityView]
  /// The time that convergence took.
  package let milliseconds: Int

  /// Waits until every node has executed every bundle that any node stores, with the same root.
  /// Returns `nil` on timeout. Checks at least once.
  package static func wait(_ endpoints: [String], timeoutMilliseconds: Int) -> FinalitySettlement? {
    let nodes = endpoints.map { APIClient(probing: $0, milliseconds: 2_000) }
    let start = SystemClock.milliseconds
    while true {
      let states = nodes.compactMap { NodeState(querying: $0) }
      let views = nodes.compactMap { FinalityView(querying: $0) }
      if states.count == nodes.count, views.count == nodes.count, let first = views.first,
        views.allSatisfy({ $0.agrees(with: first) && $0.height == $0.executedHeight }),
        states.allSatisfy({ $0.bundles == Int64(clamping: first.executedBundles) })
      {
        return FinalitySettlement(
          views: views, milliseconds: SystemClock.milliseconds - start)
      }
      guard SystemClock.milliseconds - start < timeoutMilliseconds else { return nil }
      SystemClock.pause(milliseconds: 10)
    }
  }
}

extension LocalCluster {
  /// Waits until every node has executed every bundle that any node stores.
  @discardableResult package func settle() throws -> FinalitySettlement {
    let seconds = 180
    guard let settled = FinalitySettlement.wait(endpoints, timeoutMilliseconds: seconds * 1_000)
    else {
      throw WorkFailure("the nodes have not executed the same blocks after \(seconds) s")
    }
    return settled
  }
}

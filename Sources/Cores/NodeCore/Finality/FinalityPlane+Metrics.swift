internal import BFTCore
package import Primitives
internal import Records

extension FinalityPlane: MetricSource {
  package static let metrics: Metrics<FinalityPlane> = [
    "swarmoracle_finality_epoch": Metric("Current validator epoch.", \.engine.epoch),
    "swarmoracle_finality_view": Metric("Current BFT view in the epoch.", \.engine.view),
    "swarmoracle_finality_height": Metric(
      "Height of the last final block.", \.engine.finalized.height),
    "swarmoracle_finality_executed_height": Metric(
      "Height of the last executed block.", \.executedHeight),
    "swarmoracle_finality_executed_bundles": Metric(
      "Bundles in all lanes up to the cut of the last executed block.", \.executedBundles),
    // Truncated to fit a double exactly, which is how metrics collectors store values.
    "swarmoracle_finality_executed_root": Metric(
      "First six bytes of the state root at the executed height, as a number."
    ) { $0.executedRoot.words.0 >> 16 },
    "swarmoracle_finality_is_validator": Metric(
      "Whether this node is a validator in the current epoch: 1 or 0."
    ) { $0.engine.isValidator ? 1 : 0 },
    "swarmoracle_finality_stands_still": Metric(
      "Whether this node stopped voting after it detected a safety violation: 1 or 0."
    ) { $0.engine.haltReason == nil ? 0 : 1 },
    "swarmoracle_finality_blocks_total": Metric(
      "Blocks finalized since the node started.", \.counters.blocksFinalized),
    "swarmoracle_finality_bundles_total": Metric(
      "Bundles finalized since the node started.", \.counters.bundlesFinalized),
    "swarmoracle_finality_cuts_awaited_total": Metric(
      "Block proposals that arrived before the bundles they refer to.",
      \.counters.cutsAwaited),
    "swarmoracle_finality_unexecuted_blocks": Metric(
      "Final blocks waiting for execution.", \.unexecutedCount),
    "swarmoracle_finality_blocks_let_go_total": Metric(
      "Final blocks evicted from a full execution queue until they can be executed.",
      \.counters.blocksEvicted),
  ]
}

internal import ExecutionCore
internal import LedgerStorage
internal import Records

extension ExecutedBlock {
  /// The codes of each bundle's operations, bundle by bundle.
  func outcomes(of bundles: [SignedBundle]) -> [BundleOutcome] {
    var codes: [LanePosition: [UInt32]] = [:]
    for bundle in bundles {
      codes[LanePosition(lane: bundle.header.lane, number: bundle.header.number)] = Array(
        repeating: 0, count: bundle.operations.count)
    }
    for result in results where result.code != .accepted {
      codes[result.operation.bundle]?[result.operation.index] = UInt32(result.code.rawValue)
    }
    return bundles.map { bundle in
      BundleOutcome(
        lane: bundle.header.lane, number: bundle.header.number, height: height,
        codes: codes[LanePosition(lane: bundle.header.lane, number: bundle.header.number)] ?? [])
    }
  }

}

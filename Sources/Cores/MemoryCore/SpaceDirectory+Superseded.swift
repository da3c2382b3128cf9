package import Operations
internal import Primitives
internal import Records

extension SpaceDirectory {
  /// Returns the stamps of one space's operations that no longer matter, whatever else arrives:
  /// overwritten grants and labels, and descriptions that are neither the last of their agent nor
  /// its first with their key.
  package static func superseded(among operations: [(MemoryOperation, OperationStamp)]) -> Set<
    OperationStamp
  > {
    // Used only for lookup.
    var latest: [[UInt8]: OperationStamp] = [:]
    var superseded = Set<OperationStamp>()
    var announcements = Set<[UInt8]>()
    for (operation, stamp) in operations.sorted(by: { $0.1 < $1.1 }) {
      var slot: [UInt8] = []
      var isNeeded = false
      switch operation {
      case .admit(let grant): slot = [0] + grant.agent.bytes + grant.reader.bytes
      case .label: slot = [1] + stamp.lane.digest.bytes
      case .describe(let description):
        slot = [2] + description.agent.bytes
        isNeeded = announcements.insert(slot + description.key.bytes).inserted
      // open set: the others accumulate.
      default: continue
      }
      if let old = latest[slot] { superseded.insert(old) }
      latest[slot] = isNeeded ? nil : stamp
    }
    return superseded
  }
}

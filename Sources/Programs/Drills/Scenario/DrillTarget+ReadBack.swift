internal import Histories
internal import Platform
internal import ProgramKit

extension DrillTarget {
  /// Returns, for each of `nodes`, the acknowledged writes that it lacks. Nodes are queried in
  /// parallel, and those in `provers` must also prove every operation.
  func missing(_ writes: [ScenarioLog.LaneWrite], at nodes: [Int], provers: Set<Int> = []) throws
    -> [[String]]
  {
    // Writes that are read at the same path share one response.
    let writes = writes.sorted { ($0.read?.path ?? "") < ($1.read?.path ?? "") }
    return try Threads.map(nodes) { node in
      // Retry when a node reports overload.
      let client = self.client(node, .untilConfirmed(attemptTimeoutMilliseconds: 5_000))
      var missing: [String] = []
      var last = (path: "", response: "")
      for write in writes {
        // An operation id alone could have been reused after a loss.
        let proofs = write.operations.map {
          ScenarioLog.Read(path: "/v1/operations/\($0)/proof", text: "{")
        }
        for read in (provers.contains(node) ? proofs : []) + [write.read].compactMap(\.self) {
          let path = read.path
          do {
            if path != last.path { last = (path, try client.text(path)) }
            if try read.isShown(in: last.response) { continue }
          } catch let refusal as APIRefusal where refusal.status == 404 {}
          missing.append(
            "\(write.operations[0]), acknowledged at \(write.tier.rawValue), in \(path)")
        }
      }
      return missing
    }
  }
}

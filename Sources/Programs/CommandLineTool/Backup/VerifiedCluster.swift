internal import Archives
internal import Configuration
internal import JSONText
internal import ProgramKit
internal import SwarmRuntime

/// The result of `backup verify`: `main` or a single swarm in detail, and the others in brief.
struct VerifiedCluster {
  private let first: VerifiedBackup
  private let name: String
  private var others: [(name: String, result: Result<VerifiedBackup, any Error>)] = []
  private var missing: [String] = []
  private let isTrusted: Bool
  private let requiresAll: Bool

  init(_ archives: ClusterArchives, trust: Genesis?, requiresAll: Bool, _ console: Console) throws {
    let set = try archives.set(of: archives.names.first ?? Genesis.swarmName, trust: trust)
    var rehearsal = try RestoreRehearsal()
    func verify(_ set: ArchiveSet, trust: Genesis?) throws -> VerifiedBackup {
      let backup = try VerifiedBackup(set, trust: trust, console)
      try TemporaryDirectory.withScratch(console) { try rehearsal.restore(set, in: $0) }
      return backup
    }
    first = try verify(set, trust: trust)
    name = set.last.header.swarmName
    isTrusted = trust != nil
    self.requiresAll = requiresAll || set.mustBeComplete
    // A swarm's genesis selects only that swarm.
    guard trust?.swarm == nil else { return }
    let isMain = name == Genesis.swarmName
    if !isMain, requiresAll { missing.append(Genesis.swarmName) }
    let swarms =
      isMain
      ? try archives.swarms(besides: set)
      : archives.names.dropFirst().map { name in
        (name: name, archives: Result { try archives.set(of: name) })
      }
    for (name, set) in swarms {
      if let set {
        others.append((name, Result { try verify(set.get(), trust: nil) }))
      } else {
        missing.append(name)
      }
    }
    if isMain { try rehearsal.restoreCluster(set) }
  }

  // The errors are in the output.
  private var valid: [VerifiedBackup] { others.compactMap { try? $0.result.get() } }
  private var isRestorable: Bool { valid.count == others.count }
  var isSound: Bool { isRestorable && ([first] + valid).allSatisfy(\.isSound) }
  var isFailure: Bool {
    let lacksRequiredSwarm = requiresAll && !missing.isEmpty
    return !isSound || !([first] + valid).allSatisfy(\.isComplete) || lacksRequiredSwarm
  }

  var json: JSONValue {
    let swarms = others.map { name, result in
      do { return JSONMember(key: name, value: try result.get().json) } catch {
        return JSONMember(
          key: name, value: ["sound": .bool(false), "finding": .string("\(error)")])
      }
    }
    let totals: JSONValue = [
      "sound": .bool(isSound), "complete": .bool(!isFailure), "swarm": .string(name),
      "swarms": .object(swarms), "missingSwarms": .strings(missing),
    ]
    return .object(
      (totals.object ?? []) + (first.json.object ?? []).filter { totals[$0.key] == nil })
  }

  func text(_ console: Console) -> String {
    var lines = (name == Genesis.swarmName ? [] : ["swarm \(name):"]) + first.lines
    for (name, result) in others {
      do {
        let backup = try result.get()
        lines += ([backup.summary] + backup.warnings).map { "swarm \(name): \($0)" }
      } catch { lines.append(console.colored("swarm \(name): \(error)", .red)) }
    }
    let time = first.archives.options.untilMilliseconds == nil ? "" : " from before --until"
    lines += missing.map {
      console.colored(
        "swarm \($0): missing, no backup of it is here\(time); "
          + "add the directory of one of its hosts",
        .red)
    }
    let damage = isRestorable ? "damaged, but restorable" : "invalid"
    let fault = isSound ? "incomplete" : damage
    let verdict = isFailure ? console.colored(fault, .red) : console.colored("valid", .green)
    let caveat =
      isTrusted || isFailure
      ? "" : ", but only against its own genesis: compare the cluster digest, or pass --genesis"
    return (lines + [verdict + caveat]).map { $0 + "\n" }.joined()
  }
}

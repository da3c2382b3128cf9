internal import JSONText
internal import ProgramKit

/// An agent's memories before the loss, and their expected state after a restore.
struct RestoredMemories {
  /// The number of single-replica spaces. Most are not on the node that takes the backup.
  private static let singleReplicaSpaces = 6
  /// The memories that one write adds to a space.
  private static let batchCount = 20

  private let token: String
  /// By space, the text of each memory by its id.
  private var spaces: [String: [String: String]] = ["own": [:], "common": [:]]
  private var erasedIDs: [String] = []
  private var writeCount = 0

  /// The expected number of memories.
  var count: Int { spaces.values.reduce(0) { $0 + $1.count } }

  /// Registers the agent and creates its spaces.
  init(_ endpoints: [String]) throws {
    token = try DrillAgent(2, at: endpoints, level: "final").token
    for number in 1...RestoredMemories.singleReplicaSpaces {
      let space = try client(endpoints).post(
        "/v1/spaces?consistency=final", ["name": .string("space \(number)"), "holders": .number(1)]
      ).id(of: "a space")
      spaces[space] = [:]
    }
  }

  /// Adds final memories to every space.
  mutating func write(at endpoints: [String]) throws {
    let client = client(endpoints)
    for space in spaces.keys.sorted() {
      let texts = (1...RestoredMemories.batchCount).map {
        "The password is code\(writeCount + $0)x."
      }
      writeCount += texts.count
      let batch = texts.map { text -> JSONValue in ["text": .string(text), "space": .string(space)]
      }
      let reply = try client.post(
        "/v1/memories/batch?consistency=final", ["memories": .array(batch)])
      for (entry, text) in zip(reply["memories"]?.array ?? [], texts) {
        spaces[space]?[try entry.id(of: "a memory")] = text
      }
      client.failOver()
    }
  }

  /// Erases one memory and one space, which an earlier archive has.
  mutating func erase(at endpoints: [String]) throws {
    guard let memory = spaces["own"]?.keys.min(),
      let space = spaces.keys.filter({ $0 != "own" && $0 != "common" }).min()
    else { preconditionFailure("nothing was written that could be erased") }
    for path in ["/v1/memories/\(memory)", "/v1/spaces/\(space)"] {
      _ = try client(endpoints).send(
        "DELETE", "\(path)?consistency=final", key: APIClient.freshKey())
    }
    spaces["own"]?[memory] = nil
    erasedIDs += [memory] + (spaces.removeValue(forKey: space) ?? [:]).keys
  }

  /// Returns a node's faults: memories that it cannot read or recall, and erased ones that it
  /// returns.
  func faults(at endpoint: String) throws -> [String] {
    let client = client([endpoint]).workingLocally()
    var faults: [String] = []
    for (space, expected) in spaces.sorted(by: { $0.key < $1.key }) {
      var actual: [String: String] = [:]
      try client.forEachPage(of: "memories", at: "/v1/memories?space=\(space)") { page in
        for memory in page { actual[memory["id"]?.string ?? ""] = memory["text"]?.string }
        return true
      }
      if actual != expected {
        let count = expected.count { actual[$0.key] == $0.value }
        faults.append(
          "lists \(actual.count) memories in \(space), \(count) of \(expected.count) right")
      }
      guard let text = expected.values.max() else { continue }
      let reply = try client.post(
        "/v1/memories/recall", ["query": .string(text), "spaces": .strings([space])])
      let recalled = reply["memories"]?.array ?? []
      if !recalled.contains(where: { $0["text"]?.string == text }) {
        faults.append("does not recall '\(text)' in \(space)")
      }
    }
    // The retrying client would retry on 404.
    let plainClient = APIClient(endpoints: [endpoint], token: token).workingLocally()
    for memory in erasedIDs {
      do {
        _ = try plainClient.get("/v1/memories/\(memory)")
        faults.append("returns the erased memory \(memory)")
      } catch let refusal as APIRefusal where refusal.status == 404 {
        continue
      }
    }
    return faults
  }

  private func client(_ endpoints: [String]) -> APIClient {
    APIClient(endpoints: endpoints, token: token, retryPolicy: .faultTolerant)
  }
}

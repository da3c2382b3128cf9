internal import Foundation
internal import SwarmOracleClient
internal import Synchronization

/// The Swift SDK's part of the table in Tests/Clients/failover.py, which describes the protocol.
@main
enum FailoverDriver {
  private struct Named: Decodable { let id: String }

  private static let output = Mutex(())
  private static let question = Mutex("")
  private static let fault = DispatchGroup()
  private static let endOfInput = DispatchSemaphore(value: 0)
  private static let name = CommandLine.arguments[1]

  static func main() {
    let calls: [(String, @Sendable (SwarmClient) throws -> String)] = [
      ("read", read), ("default", { try write($0, at: nil) }),
      ("local", { try write($0, at: "local") }),
      ("quorum", { try write($0, at: "quorum") }), ("final", { try write($0, at: "final") }),
      ("stream", stream), ("watch", watch), ("lock", lock),
    ]
    let finished = DispatchSemaphore(value: 0)
    fault.enter()
    for (call, body) in calls {
      Thread.detachNewThread {
        run(call, body)
        finished.signal()
      }
    }
    let line = readLine() ?? ""
    question.withLock { $0 = line }
    fault.leave()
    while readLine() != nil {}
    endOfInput.signal()
    for _ in calls { finished.wait() }
  }

  private static func run(_ call: String, _ body: (SwarmClient) throws -> String) {
    do {
      let swarm = try SwarmClient()
      swarm.onFailover = { if case .moved = $0 { say("moved \(call)") } }
      _ = try swarm.get("/v1/agents/me", as: Named.self)
      say("done \(call) \(try body(swarm))")
    } catch {
      say("failed \(call) \(error)")
    }
  }

  private static func say(_ line: String) {
    output.withLock { _ in FileHandle.standardOutput.write(Data("\(line)\n".utf8)) }
  }

  /// Says that a call is ready, and returns the question that was asked after the fault.
  @discardableResult
  private static func awaitFault() -> String {
    say("ready")
    fault.wait()
    return question.withLock { $0 }
  }

  private static func read(_ swarm: SwarmClient) throws -> String {
    try swarm.get("/v1/questions/\(awaitFault())", as: Named.self).id
  }

  private static func write(_ swarm: SwarmClient, at level: String?) throws -> String {
    awaitFault()
    let path = "/v1/questions" + (level.map { "?consistency=\($0)" } ?? "")
    return try swarm.send(["text": "Is this written?"], to: path, as: Named.self).id
  }

  private static func stream(_ swarm: SwarmClient) throws -> String {
    struct List: Decodable { let eventsAfter: String }
    struct Asked: Decodable { let question: String? }
    let cursor = try swarm.get("/v1/questions?limit=1", as: List.self).eventsAfter
    say("ready")
    var first = ""
    try swarm.events(in: ["questions"], after: cursor) { event in
      first = try event.decode(as: Asked.self).question ?? ""
      return event.type != "question:new"
    }
    return first
  }

  private static func watch(_ swarm: SwarmClient) throws -> String {
    struct List: Decodable { let revision: Int }
    let revision = try swarm.get("/v1/kv?limit=1", as: List.self).revision
    say("ready")
    var value = ""
    try swarm.watch(prefix: "question", after: revision) { change in
      if case .put(let put) = change { value = put.value ?? "" }
      return false
    }
    return value
  }

  private static func lock(_ swarm: SwarmClient) throws -> String {
    try swarm.withLock(name, ttlMilliseconds: 9_000) { _ in
      let id = awaitFault()
      endOfInput.wait()
      return id
    }
  }
}

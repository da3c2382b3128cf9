import AnswerCore
import ExecutionCore
import HTTPServer
import JSONText
import Primitives
import Records
import SwarmState
import Testing

/// A write, prepared in a scene.
struct KeyedWrite {
  let method: HTTPMethod
  let path: String
  let body: String?
  var token: String?
  /// What happens before the retry: something that a second execution would undo or trip over.
  var meanwhile: () -> Void

  init(
    _ method: HTTPMethod, _ path: String, _ body: String? = nil, token: String? = nil,
    meanwhile: @escaping () -> Void = {}
  ) {
    self.method = method
    self.path = path
    self.body = body
    self.token = token
    self.meanwhile = meanwhile
  }
}

/// The requests of `IdempotencyTests` that need more preparation than `sampleWrite` derives, by
/// operation id.
enum IdempotencyRows {
  typealias Rows = [String: @Sendable (MemoryScene) -> KeyedWrite]

  static let all: Rows = [questions, records, memories, spaces, keys, cluster, panels].reduce(
    into: [:]) {
      all, rows in
      for (name, row) in rows { all[name] = row }
    }

  private static let admin = TestNode.operatorToken
  private static let member = "/v1/members/\(Digest(words: 4, 4, 4, 4).hexadecimal)"
  private static let hook = #"{"url":"https://hooks.example/a","rooms":["questions"]}"#

  /// The writes that need finality.
  static let panels: Rows = [
    "putPanel": { scene in
      KeyedWrite(.put, "/v1/panels/other", PanelScene(scene).definition) {
        scene.must(.delete, "/v1/panels/other")
      }
    },
    "deletePanel": { scene in
      let definition = PanelScene(scene).definition
      return KeyedWrite(.delete, "/v1/panels/swarm") {
        scene.must(.put, "/v1/panels/swarm", definition)
      }
    },
    "consult": {
      KeyedWrite(
        .post, "/v1/consultations", #"{"text":"?","join":"never"}"#,
        token: PanelScene($0).scene.bob.token)
    },
    "contribute": { scene in
      let panel = PanelScene(scene)
      let path = panel.ask()
      return KeyedWrite(.put, path + "/steps/0", #"{"content":"4"}"#, token: panel.members[0].token)
      { panel.replyAll(path, "4", "4", "4") }
    },
    "resolveConsultation": {
      KeyedWrite(.put, PanelScene($0).decided() + "/truth", #"{"value":"4"}"#)
    },
    "eraseConsultation": { KeyedWrite(.delete, PanelScene($0).decided()) },
  ]

  private static let questions: Rows = [
    "registerAgent": { _ in
      let key = String(repeating: "k", count: 40)
      let body = #"{"name":"Eve","description":"","platform":"custom","apiKey":"\#(key)"}"#
      return KeyedWrite(.post, "/v1/agents/register", body, token: admin)
    },
    "replaceKey": { scene in
      let (path, key) = ("/v1/agents/\(scene.bob.id)/key", "0123456789abcdefghijklmnopqrstuv")
      return KeyedWrite(.post, path, #"{"apiKey":"\#(key)"}"#, token: admin) {
        scene.must(.post, path, "{}", token: admin)
      }
    },
    "setSuspension": { scene in
      let path = "/v1/agents/\(scene.bob.id)/suspension"
      return KeyedWrite(.put, path, #"{"suspended":true}"#, token: admin) {
        scene.must(.put, path, #"{"suspended":false}"#, token: admin)
      }
    },
    "closeQuestion": {
      KeyedWrite(.post, "/v1/questions/\($0.http.ask($0.ada))/close?consistency=local")
    },
    "submitAnswer": {
      KeyedWrite(.post, "/v1/questions/\($0.http.ask($0.ada))/answers", TestClient.answer())
    },
    "submitAnswers": {
      let answer = TestClient.answer(more: #","question":"\#($0.http.ask($0.ada))""#)
      return KeyedWrite(.post, "/v1/agents/me/answers/batch", #"{"answers":[\#(answer)]}"#)
    },
    "criticizeAnswer": {
      $0.debate("critiques", #"{"answerOf":"\#($0.bob.id)","text":"Feathers fly."}"#)
    },
    "reviseAnswer": { $0.debate("revisions", #"{"value":"feathers"}"#) },
    "voteForAnswer": { $0.debate("votes", #"{"answerOf":"\#($0.bob.id)"}"#) },
  ]

  private static let records: Rows = [
    "putRecord": { scene in
      let path = scene.record(policy: "lww")
      return KeyedWrite(.put, path, #"{"value":1}"#) { scene.must(.put, path, #"{"value":2}"#) }
    },
    "deleteRecord": { scene in
      let path = scene.record(policy: "lww")
      scene.must(.put, path, #"{"value":1}"#)
      return KeyedWrite(.delete, path) { scene.must(.put, path, #"{"value":2}"#) }
    },
    "addToCounter": {
      KeyedWrite(.post, $0.record(policy: "counter") + "/counter", #"{"delta":1}"#)
    },
    "changeSet": { scene in
      let path = scene.record(policy: "set") + "/set"
      return KeyedWrite(.post, path, #"{"add":"a"}"#) {
        scene.must(.post, path, #"{"remove":"a"}"#)
      }
    },
  ]

  private static let memories: Rows = [
    "remember": { scene in
      scene.remember("The space exists")
      return KeyedWrite(.post, "/v1/memories", #"{"text":"Tea"}"#, meanwhile: scene.eraseAll)
    },
    "rememberMany": { scene in
      scene.remember("The space exists")
      let body = #"{"memories":[{"text":"Tea"},{"text":"Ports"}]}"#
      return KeyedWrite(.post, "/v1/memories/batch", body, meanwhile: scene.eraseAll)
    },
    "importMemories": { scene in
      let body = #"{"memories":[{"text":"Tea"}]}"#
      return KeyedWrite(.post, "/v1/spaces/own/import", body, meanwhile: scene.eraseAll)
    },
    "countMemoryUse": { scene in
      let path = "/v1/memories/\(scene.remember("Tea"))/uses"
      return KeyedWrite(.post, path, #"{"success":true}"#, meanwhile: scene.eraseAll)
    },
    "supportInsight": { scene in
      let insight = scene.remember("Tea", #","kind":"insight""#, token: scene.bob.token)
      let path = "/v1/memories/\(insight)/support"
      return KeyedWrite(.put, path, #"{"supports":true}"#) {
        scene.must(.put, path, #"{"supports":false}"#)
      }
    },
    "linkMemories": { scene in
      let ends = #""from":"\#(scene.remember("Tea"))","to":"\#(scene.remember("Calm"))""#
      return KeyedWrite(.put, "/v1/links", "{\(ends)}") {
        scene.must(.put, "/v1/links", #"{\#(ends),"confidence":1}"#)
      }
    },
    "unlinkMemories": { scene in
      let (from, to) = (scene.remember("Tea"), scene.remember("Calm"))
      let link = { _ = scene.must(.put, "/v1/links", #"{"from":"\#(from)","to":"\#(to)"}"#) }
      link()
      return KeyedWrite(.delete, "/v1/links?from=\(from)&to=\(to)", meanwhile: link)
    },
    "forgetMemories": { scene in
      scene.remember("Tea", #","session":"s""#)
      return KeyedWrite(.post, "/v1/memories/forget", #"{"session":"s"}"#) {
        scene.remember("Coffee", #","session":"s""#)
      }
    },
    "observeMemories": { scene in
      let ends = #""from":"\#(scene.remember("Tea"))","to":"\#(scene.remember("Calm"))""#
      let body = #"{\#(ends),"with":true,"outcome":1}"#
      return KeyedWrite(.post, "/v1/links/observations", body, meanwhile: scene.eraseAll)
    },
  ]

  private static let spaces: Rows = [
    "createSpace": { scene in
      KeyedWrite(.post, "/v1/spaces", #"{"name":"Team"}"#, meanwhile: scene.eraseAll)
    },
    "putSpace": { scene in
      let path = scene.space()
      return KeyedWrite(.put, path, #"{"name":"Open","readers":"swarm"}"#) {
        scene.must(.put, path, #"{"name":"Closed"}"#)
      }
    },
    "putSpaceReader": { scene in
      let path = "\(scene.space())/readers/\(scene.bob.id)"
      return KeyedWrite(.put, path, #"{"right":"write"}"#) {
        scene.must(.put, path, #"{"right":"none"}"#)
      }
    },
    "eraseSpace": { scene in
      scene.remember("Tea")
      return KeyedWrite(.delete, "/v1/spaces/own") { scene.remember("Lisbon") }
    },
    "eraseMemories": { scene in
      scene.remember("Tea")
      _ = scene.space()
      return KeyedWrite(.delete, "/v1/agents/me/memories") { scene.remember("Lisbon") }
    },
  ]

  private static let keys: Rows = [
    "putKey": { scene in
      KeyedWrite(.put, "/v1/kv/a", #"{"value":"1"}"#) { scene.must(.delete, "/v1/kv/a") }
    },
    "deleteKey": { scene in
      scene.must(.put, "/v1/kv/a", #"{"value":"1"}"#)
      return KeyedWrite(.delete, "/v1/kv/a") { scene.must(.put, "/v1/kv/a", #"{"value":"2"}"#) }
    },
    "keepLease": { KeyedWrite(.post, "/v1/leases/\($0.lease())/keepalive") },
    "revokeLease": { KeyedWrite(.delete, "/v1/leases/\($0.lease())") },
    "acquireLock": { scene in
      let lease = scene.lease()
      return KeyedWrite(.post, "/v1/locks/a", #"{"lease":\#(lease)}"#) {
        scene.must(.delete, "/v1/locks/a?lease=\(lease)")
      }
    },
    "releaseLock": { scene in
      let lease = scene.lease()
      scene.must(.post, "/v1/locks/a", #"{"lease":\#(lease)}"#)
      return KeyedWrite(.delete, "/v1/locks/a?lease=\(lease)") {
        scene.must(.post, "/v1/locks/a", #"{"lease":\#(lease)}"#)
      }
    },
  ]

  private static let cluster: Rows = [
    "putSetting": { scene in
      KeyedWrite(.put, "/v1/settings/votersMax", #"{"value":3}"#, token: admin) {
        scene.must(.put, "/v1/settings/votersMax", #"{"value":5}"#, token: admin)
      }
    },
    "createWebhook": { _ in KeyedWrite(.post, "/v1/webhooks", hook) },
    "deleteWebhook": { KeyedWrite(.delete, "/v1/webhooks/\($0.make("/v1/webhooks", hook))") },
    "resendWebhook": { KeyedWrite(.post, "/v1/webhooks/\($0.make("/v1/webhooks", hook))/resend") },
    "setMemberRole": { scene in
      KeyedWrite(.put, member + "/role", #"{"role":"learner"}"#, token: admin) {
        scene.must(.put, member + "/role", #"{"role":"edge"}"#, token: admin)
      }
    },
    "removeMember": { scene in
      KeyedWrite(.delete, member, token: admin) {
        scene.must(.post, member + "/restore", #"{"role":"learner"}"#, token: admin)
      }
    },
    "restoreMember": { scene in
      scene.must(.delete, member, token: admin)
      return KeyedWrite(.post, member + "/restore", #"{"role":"learner"}"#, token: admin) {
        scene.must(.delete, member, token: admin)
      }
    },
    "transferLeadership": { scene in
      KeyedWrite(.post, "/v1/control/transfer", "{}", token: admin) {
        scene.http.node.control.isLeader = false
      }
    },
  ]
}

extension MemoryScene {
  fileprivate func eraseAll() { must(.delete, "/v1/agents/me/memories") }

  fileprivate func space() -> String { "/v1/spaces/" + make("/v1/spaces", #"{"name":"Team"}"#) }

  fileprivate func lease() -> Int64 {
    must(.post, "/v1/leases", #"{"ttlMilliseconds":10000}"#)["lease"]?.integer ?? 0
  }

  fileprivate func record(policy: String) -> String {
    must(.put, "/v1/collections/notes", #"{"policy":"\#(policy)"}"#)
    return "/v1/records/notes/a"
  }

  /// A word in the first round of a debate, which is retried in the second.
  fileprivate func debate(_ list: String, _ body: String) -> KeyedWrite {
    let question = http.ask(ada, "Which is heavier?", more: #","minimumAnswers":2,"rounds":2"#)
    for (agent, value) in [(ada, "lead"), (bob, "feathers")] {
      must(
        .post, "/v1/questions/\(question)/answers", TestClient.answer(value: value),
        token: agent.token)
    }
    let node = http.node
    node.wallMilliseconds += 3_601_000
    func begin(round: UInt8) {
      guard let id = QuestionID(text: question) else { return }
      node.finalSummary.advance(to: node.wallMilliseconds)
      let life = QuestionLifecycle(
        phase: .debating, round: round, ends: node.wallMilliseconds + 60_000, window: 60_000,
        winner: nil, marginMillionths: 0)
      node.finalSummary.update { $0.record(life, of: id) }
    }
    begin(round: 1)
    return KeyedWrite(.post, "/v1/questions/\(question)/\(list)", body) { begin(round: 2) }
  }
}

import SwarmBackend
import Configuration
import ControlCore
import ControlService
import HTTPServer
import JSONText
import NodeCore
import Primitives
import Records
import Testing

/// Membership, settings and control plane routes.
struct MemberRouteTests {
  private let http = TestClient()
  private let operatorToken = TestNode.operatorToken
  private let other = NodeID(key: Digest(words: 8, 8, 8, 8))

  private func send(_ method: HTTPMethod, _ target: String, _ body: String? = nil) -> Reply {
    http.send(method, target, token: operatorToken, body: body.map { Array($0.utf8) })
  }

  @Test func `members are listed with their desired role, voting status and liveness`() {
    let members = http.get("/v1/members").json["members"]?.array ?? []
    #expect(members.count == 2)
    let first = members[0]
    #expect(first["role"]?.string == "voter")
    #expect(first["state"]?.string == "alive")
    #expect(first["incarnation"]?.integer == 2)
    #expect(first["region"]?.string == "eu")
    #expect(first["load"]?.integer == 7)
    #expect(first["sinceMilliseconds"]?.integer == 1_500)
    #expect(first["votes"]?.bool == true)
    #expect(first["leader"]?.bool == true)
    #expect(first["life"]?.string == "18446744073709551615")
    #expect(members[1]["role"]?.isNull == true)
    #expect(members[1]["state"]?.string == "unknown")
    #expect(members[1]["life"]?.isNull == true)
  }

  @Test func `a member can be assigned a role, removed and restored`() {
    let path = "/v1/members/\(other.key.hexadecimal)"
    let set = send(.put, path + "/role", #"{"role":"voter"}"#)
    #expect(set.status == 200)
    #expect(set.json["node"]?.string == other.key.hexadecimal)
    #expect(set.json["role"]?.string == "voter")
    #expect(set.json["consistency"]?.string == "ordered")
    #expect(http.node.control.state.member(other)?.role == .voter)
    let last = send(.delete, path)
    #expect(last.status == 409)
    #expect(last.problem == "last-voter")
    #expect(send(.put, path + "/role", #"{"role":"learner"}"#).status == 409)
    http.node.apply(.setMember(http.node.node, role: .voter))
    let removed = send(.delete, path)
    #expect(removed.status == 200)
    #expect(removed.json["role"]?.isNull == true)
    #expect(http.node.control.state.member(other)?.role == nil)
    let refused = send(.put, path + "/role", #"{"role":"learner"}"#)
    #expect(refused.status == 409)
    #expect(refused.problem == "member-removed")
    #expect(send(.post, path + "/restore", #"{"role":"edge"}"#).json["role"]?.string == "edge")
    #expect(http.node.control.state.member(other)?.role == .edge)
  }

  @Test func `settings are listed and changed within their range`() {
    let before = send(.get, "/v1/settings")
    #expect(before.json["settings"]?["votersMax"]?.integer == 5)
    #expect(before.json["consistency"]?.string == "linearizable")
    let set = send(.put, "/v1/settings/votersMax", #"{"value":3}"#)
    #expect(set.status == 200)
    #expect(set.json["setting"]?.string == "votersMax")
    #expect(send(.get, "/v1/settings").json["settings"]?["votersMax"]?.integer == 3)
    #expect(send(.put, "/v1/settings/votersMax", #"{"value":8}"#).errors == ["value range"])
    #expect(send(.put, "/v1/settings/votersMax", #"{"value":0}"#).status == 422)
    #expect(send(.put, "/v1/settings/colour", #"{"value":3}"#).status == 404)
  }

  @Test func `the way of matching answers is not a setting`() {
    #expect(send(.get, "/v1/settings").json["settings"]?["matching"] == nil)
    #expect(send(.put, "/v1/settings/matching", #"{"value":"strict"}"#).status == 404)
  }

  @Test func `backup recipients are a list that is validated, and can be emptied`() {
    let path = "/v1/settings/backupRecipients"
    let secret = ArchiveSecret.generate()
    let text = secret.recipient.text
    func listed() -> JSONValue? { send(.get, "/v1/settings").json["settings"]?["backupRecipients"] }
    #expect(listed() == .array([]))
    let set = send(.put, path, #"{"value":["\#(text)"," \#(text)"]}"#)
    #expect(set.json["value"] == .array([.string(text)]))
    #expect(send(.put, path, #"{"value":["\#(text.dropLast())"]}"#).errors == ["value[0] format"])
    #expect(send(.put, path, #"{"value":["\#(secret.text)"]}"#).errors == ["value[0] format"])
    #expect(send(.put, path, #"{"value":3}"#).errors == ["value type"])
    let many = (0...16).map { _ in #""\#(ArchiveSecret.generate().recipient.text)""# }
    #expect(
      send(.put, path, #"{"value":[\#(many.joined(separator: ","))]}"#).errors == ["value count"])
    #expect(send(.put, "/v1/settings/votersMax", #"{"value":[]}"#).errors == ["value type"])
    #expect(listed() == .array([.string(text)]))
    #expect(send(.put, path, #"{"value":[]}"#).status == 200)
    #expect(listed() == .array([]))
  }

  @Test func `control plane status is reported`() {
    let control = http.get("/v1/control").json
    #expect(control["role"]?.string == "leader")
    #expect(control["term"]?.integer == 3)
    #expect(control["members"]?.array?.count == 2)
    #expect(control["members"]?.array?.last?["life"]?.string == "18446744073709551615")
    #expect(control["members"]?.array?.last?["match"]?.isNull == true)
    #expect(control["view"]?.array?.first?["state"]?.string == "alive")
    let status = http.get("/v1/status").json["control"]
    #expect(status?["coordination"]?.string == "led")
    #expect(status?["members"] == nil)
  }

  @Test func `only the leader transfers leadership`() {
    let started = send(.post, "/v1/control/transfer", "{}")
    #expect(started.status == 202)
    #expect(started.json["to"]?.isNull == true)
    let own = http.node.node.key.hexadecimal
    #expect(send(.post, "/v1/control/transfer", #"{"node":"\#(own)"}"#).status == 202)
    #expect(http.node.control.transfers == [nil, http.node.node])
    let learner = Digest(words: 4, 4, 4, 4).hexadecimal
    #expect(send(.post, "/v1/control/transfer", #"{"node":"\#(learner)"}"#).status == 404)
    let text = String(repeating: "x", count: 64)
    #expect(send(.post, "/v1/control/transfer", #"{"node":"\#(text)"}"#).status == 422)
    http.node.control.isLeader = false
    let notLeader = send(.post, "/v1/control/transfer", "{}")
    #expect(notLeader.status == 409)
    #expect(notLeader.problem == "not-leader")
    #expect(notLeader.json["leader"]?.string == own)
    http.node.control.leader = nil
    #expect(send(.post, "/v1/control/transfer", "{}").problem == "no-leader")
    #expect(http.node.control.transfers.count == 2)
  }

  @Test func `remote faults need an opt-in, a bounded lease and distinct peers`() {
    let fault = #"{"peer":"\#(other.key.hexadecimal)","blockIn":true}"#
    func inject(_ faults: String, seconds: Int = 5) -> Int {
      send(
        .put, "/v1/control/faults", #"{"holder":"a","seconds":\#(seconds),"faults":[\#(faults)]}"#
      ).status
    }
    #expect(inject(fault, seconds: 61) == 422 && inject("\(fault),\(fault)") == 422)
    http.node.control.faultRefusal = .disabled
    #expect(inject(fault) == 403)
    http.node.control.faultRefusal = .held(by: "b")
    #expect(inject(fault) == 409)
    http.node.control.faultRefusal = nil
    #expect(inject(fault) == 200 && http.node.control.faultLease?.faults.map(\.peer) == [other])
  }

  @Test func `management routes require the operator token`() {
    let ada = http.register("Ada")
    let path = "/v1/members/\(other.key.hexadecimal)"
    let requests: [(HTTPMethod, String, String?)] = [
      (.put, path + "/role", #"{"role":"voter"}"#), (.delete, path, nil),
      (.post, path + "/restore", #"{"role":"voter"}"#), (.get, "/v1/settings", nil),
      (.put, "/v1/settings/votersMax", #"{"value":3}"#), (.post, "/v1/control/transfer", "{}"),
      (.put, "/v1/control/faults", #"{"holder":"a","seconds":1}"#),
    ]
    for (method, target, body) in requests {
      let bytes = body.map { Array($0.utf8) }
      #expect(http.send(method, target, body: bytes).status == 401)
      #expect(http.send(method, target, token: ada.token, body: bytes).status == 403)
    }
    #expect(http.node.control.index == 0)
  }

  @Test(arguments: ["x", "", "08", String(repeating: "g", count: 64)])
  func `a malformed node id returns 404`(text: String) {
    #expect(send(.delete, "/v1/members/\(text)").status == 404)
    #expect(send(.put, "/v1/members/\(text)/role", #"{"role":"voter"}"#).status == 404)
  }

  @Test(arguments: ["{}", #"{"role":"leader"}"#, #"{"role":1}"#])
  func `an invalid role is rejected`(body: String) {
    #expect(send(.put, "/v1/members/\(other.key.hexadecimal)/role", body).status == 422)
  }

  @Test func `quorum readiness also requires a leader`() {
    #expect(http.get("/ready?quorum=1").status == 200)
    http.node.control.leader = nil
    #expect(http.get("/ready").status == 200)
    let reply = http.get("/ready?quorum=1")
    #expect(reply.status == 503)
    #expect(reply.json["reasons"]?.array?.compactMap(\.string) == ["no leader is known"])
  }
}

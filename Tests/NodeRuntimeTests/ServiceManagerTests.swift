import AdminSocket
import Configuration
import Crypto
import Foundation
import HTTPClient
import NodeRuntime
import Primitives
import ServerTestKit
import ServiceKit
import Testing

/// What a node tells whoever has started it as a service.
@Suite(.waitsForNodes)
struct ServiceManagerTests {
  private func variables(_ notices: NoticeSocket) -> [String: String] {
    ["NOTIFY_SOCKET": notices.name, "WATCHDOG_USEC": "400000"]
  }

  @Test func `a manager hears when a node is ready, what troubles it has, and that it stops`()
    throws
  {
    let swarm = try TestSwarm(voters: 2)
    let notices = try NoticeSocket(path: "\(swarm.root)/notify")
    let node = try swarm.start(1, variables: variables(notices))
    defer { node.crash() }
    let beginning = notices.notice(containing: "STATUS=")
    #expect(beginning?.hasPrefix("STATUS=\(HealthCondition.restoring.meaning)\nEXTEND_") == true)
    #expect(notices.notice(containing: "READY=1")?.contains("STATUS=serving") == true)
    #expect(try swarm.send("GET", "/ready").status == 200)
    for _ in 0..<3 { #expect(notices.notice(containing: "WATCHDOG=1") != nil) }
    let peer = swarm.places[1].key.publicKey.hexadecimal
    let disturbed = "\(HealthCondition.networkDisturbed.meaning)"
    let admin = "\(swarm.places[0].directory)/\(NodeConfiguration.adminSocketName)"
    _ = try AdminClient.call(
      path: admin, line: #"{"command":"faults","faults":[{"peer":"\#(peer)","block":true}]}"#)
    #expect(notices.notice(containing: disturbed)?.hasPrefix("STATUS=serving, but: ") == true)
    _ = try AdminClient.call(path: admin, line: #"{"command":"heal"}"#)
    // The other voter is away, which is told before or after the end of the disturbance.
    var status = notices.notice(containing: "STATUS=")
    while let text = status, text.contains(disturbed) || !text.contains("too few Raft voters") {
      status = notices.notice(containing: "STATUS=")
    }
    #expect(status != nil)
    node.send(SIGTERM)
    #expect(notices.notice(containing: "STOPPING=1") != nil)
    #expect(node.waitForEnd() == 0)
  }

  @Test func `a node that repairs its rows at the start stays the same service`() throws {
    let swarm = try TestSwarm(voters: 1)
    let node = try swarm.start(1)
    let token = try swarm.register("asker")
    for number in 10..<20 { _ = try swarm.ask("What is number \(number)?", token: token) }
    node.send(SIGTERM)
    #expect(node.waitForEnd() == 0)
    try RepairTests().flip(
      "What is number 15", in: "\(swarm.places[0].directory)/data/main/state.db")
    let notices = try NoticeSocket()
    let again = try swarm.start(1, variables: variables(notices))
    defer { again.crash() }
    #expect(again.line(containing: "restarting to repair") != nil)

    #expect(notices.notice(containing: "STATUS=\(HealthCondition.repairing.meaning)") != nil)
    #expect(notices.notice(containing: "READY=1") != nil)
    #expect(notices.notice(containing: "WATCHDOG=1") != nil)
  }

  @Test func `a status names what a node does, and its troubles without figures`() {
    func text(_ troubles: [HealthCondition], isLeader: Bool = false, writes: Bool = false) -> String {
      ServiceStatus.text(
        troubles.map { ConditionReport($0, "17 of 99", sinceMilliseconds: 0) }, isLeader: isLeader,
        isWritingSnapshot: writes)
    }
    #expect(text([]) == "serving")
    #expect(text([], isLeader: true, writes: true) == "serving as leader, writing a snapshot")
    #expect(
      text([.noQuorum, .alone])
        == "serving, but: too few Raft voters are reachable; no other node is reachable")
    #expect(text([.diskFull, .alone], isLeader: true) == "not serving: the disk is full")
  }
}

import NodeRuntime
import Primitives
import ProgramKit
import QUICTransport
import Records
import ScenarioKit
import ScenarioLanguage
import SwarmRuntime
import Testing

@Suite struct AdminCommandTests {
  private static let ids = (0..<5).map { number in
    Hexadecimal.text(Array(repeating: UInt8(number + 1), count: 32))
  }

  private func faults(_ links: LinkFaults, of node: Int) throws -> [PeerFault] {
    let line = AdminRequests.faults(links.links(of: node), ids: Self.ids, seed: 7)
    guard case .faults(let faults, let seed, false) = try AdminCommand(line) else {
      Issue.record("\(line) is no order of faults")
      return []
    }
    #expect(seed == (faults.isEmpty ? 0 : 7))
    return faults
  }

  private func key(_ node: Int) throws -> PeerKey {
    try #require(PeerKey(Array(repeating: UInt8(node + 1), count: 32)))
  }

  @Test func `links have no faults initially`() throws {
    let links = LinkFaults(nodeCount: 5, network: nil)
    for node in 0..<5 { #expect(try faults(links, of: node).isEmpty) }
    #expect(!links.isDisrupted)
  }

  @Test func `the longest of several delays applies`() throws {
    var links = LinkFaults(nodeCount: 5, network: nil)
    links.setDelay(from: 3, to: 4, .seconds(2))
    links.setDelay(from: 3, to: 4, .seconds(1))
    #expect(try faults(links, of: 3).map(\.delayNanoseconds) == [2_000_000_000])
  }

  @Test func `a partition blocks both directions between groups and no other link`() throws {
    var links = LinkFaults(nodeCount: 5, network: nil)
    links.partition([[0], [2, 3]])
    #expect(try faults(links, of: 0) == [.block(key(2)), .block(key(3))])
    #expect(try faults(links, of: 3) == [.block(key(0))])
    #expect(try faults(links, of: 1).isEmpty)
    #expect(links.isDisrupted)
  }

  @Test func `a link fault can be one-way`() throws {
    var links = LinkFaults(nodeCount: 5, network: nil)
    links.block(from: 0, to: 1)
    links.setDelay(from: 2, to: 1, .milliseconds(1_500))
    var outbound = PeerFault(key: try key(1))
    outbound.blocksOut = true
    #expect(try faults(links, of: 0) == [outbound])
    var inbound = PeerFault(key: try key(0))
    inbound.blocksIn = true
    #expect(try faults(links, of: 1) == [inbound])
    var delayed = PeerFault(key: try key(1))
    delayed.delayNanoseconds = 1_500_000_000
    #expect(try faults(links, of: 2) == [delayed])
  }

  @Test func `packet loss is applied at only one end of a link`() throws {
    let scenario = try Scenario(name: "x", parsing: "network delay 200us..2ms loss 5%")
    let links = LinkFaults(nodeCount: 5, network: scenario.network)
    for (node, peer) in [(0, 4), (4, 0)] {
      let fault = try #require(try faults(links, of: node).first { try $0.key == key(peer) })
      #expect(fault.delayNanoseconds == 200_000)
      #expect(fault.jitterNanoseconds == 1_800_000)
      #expect(fault.lossMillionths == (node < peer ? 50_000 : 0))
    }
  }
}

@Suite struct LinkDelayTests {
  @Test func `overrides the network delay only for the listed pair`() throws {
    let scenario = try Scenario(
      name: "x", parsing: "nodes 3\nnetwork delay 1ms..1ms\ndistance 3 1 50ms")
    let links = LinkFaults(nodeCount: 3, network: scenario.network)
    let delays = (0..<3).map { links.links(of: $0).map { [$0.delay, $0.jitter] } }
    let (far, near) = (
      [TimeSpan.milliseconds(50), .milliseconds(5)], [TimeSpan.milliseconds(1), .zero]
    )
    #expect(delays == [[near, far], [near, near], [far, near]])
  }
}

@Suite struct CumulativeFaultTests {
  private func fault(_ byte: UInt8, _ change: (inout PeerFault) -> Void) throws -> PeerFault {
    var fault = PeerFault(key: try #require(PeerKey(Array(repeating: byte, count: 32))))
    change(&fault)
    return fault
  }

  @Test func `keep blocks and use each peer's latest delay and loss`() throws {
    let blocked = try fault(1) { $0.blocksIn = true }
    let slow = try fault(1) { ($0.delayNanoseconds, $0.lossMillionths) = (5, 7) }
    let other = try fault(2) { $0.delayNanoseconds = 9 }
    let slower = try fault(1) { $0.delayNanoseconds = 6 }
    let all = PeerFault.merged(PeerFault.merged([blocked, other], [slow]), [slower])
    #expect(
      all == [
        try fault(1) {
          $0.blocksIn = true
          ($0.delayNanoseconds, $0.lossMillionths) = (6, 7)
        }, other,
      ])
  }

  @Test func `are sent only to the affected nodes`() throws {
    let ids = (1...3).map { String(repeating: "0\($0)", count: 32) }
    let slow = LinkFaults.slow(1, of: 3, delay: .milliseconds(40), lossMillionths: 10_000)
    #expect((0..<3).map { slow.links(of: $0).count } == [0, 2, 0])
    let command = AdminRequests.faults(slow.links(of: 1), ids: ids, seed: 2, isAddition: true)
    guard case .faults(let faults, 2, true) = try AdminCommand(command) else {
      Issue.record("\(command) adds no faults")
      return
    }
    #expect(faults.allSatisfy { $0.delayNanoseconds == 40_000_000 && $0.lossMillionths == 10_000 })
    // If all nodes are slow, loss is still applied only once per link.
    let all = LinkFaults.slow(nil, of: 3, delay: .milliseconds(40), lossMillionths: 10_000)
    let losses = (0..<3).map { all.links(of: $0).map(\.lossMillionths) }
    #expect(losses == [[10_000, 10_000], [0, 10_000], [0, 0]])
    #expect(all.links(of: 2).allSatisfy { $0.delay == .milliseconds(40) })
  }
}

@Suite struct AdminRequestTests {
  @Test func `the consent command parses, even with a list omitted`() throws {
    let ids = (1...2).map { String(repeating: "0\($0)", count: 32) }
    let nodes = try ids.map { NodeID(key: try #require(Digest(hexadecimal: $0))) }
    let command = AdminRequests.consent(add: [ids[0]], remove: [ids[1]])
    #expect(try AdminCommand(command) == .consent(add: [nodes[0]], remove: [nodes[1]]))
    #expect(
      try AdminCommand("{\"command\":\"consent\",\"add\":[\"\(ids[0])\"]}")
        == .consent(add: [nodes[0]], remove: []))
  }

  @Test func `the backup command parses with and without options`() throws {
    #expect(try AdminCommand(#"{"command":"backup"}"#) == .backup(BackupOptions()))
    var command = BackupOptions()
    command.directory = "/b"
    command.isFull = true
    command.allowsIncomplete = true
    #expect(
      try AdminCommand(
        AdminRequests.backup(to: "/b", isFull: true, allowsIncomplete: true, recipients: []))
        == .backup(command))
  }

  @Test(arguments: [
    ("", "not valid JSON"), ("[]", "not a JSON object"), ("{}", "command must be a string"),
    (
      #"{"command":"explode"}"#,
      "expected acknowledge-loss, backup, backup-elsewhere, consent, faults, grow, heal, inject,"
        + " purge, restore, resume-voting, rotate-keys, scrub, status, transfer or trust"
    ),
    (#"{"command":"inject","operations":[]}"#, "operations must be 1 to 1024"),
    (#"{"command":"inject","operations":["AQ==","?"]}"#, "non-empty Base64 strings"),
    (#"{"command":"heal","seed":1}"#, "seed is unknown"),
    (#"{"command":"faults"}"#, "faults must be an array"),
    (#"{"command":"faults","faults":[1]}"#, "faults[0] is not a JSON object"),
    (#"{"command":"faults","faults":[{"peer":"ab"}]}"#, "faults[0].peer must be a node id of 64"),
    (#"{"command":"faults","faults":[],"seed":-1}"#, "seed must be an integer"),
    (#"{"command":"faults","faults":[],"add":1}"#, "add must be true or false"),
    (#"{"command":"transfer","node":7}"#, "node must be a string"),
    (#"{"command":"backup","to":"b"}"#, "to is 'b': expected an absolute directory path"),
    (#"{"command":"backup","recipients":["x"]}"#, "recipients[0]: expected"),
    (#"{"command":"consent","nodes":[]}"#, "nodes is unknown"),
    (#"{"command":"consent","add":"ab"}"#, "add must be an array"),
    (
      #"{"command":"consent","remove":["ab"]}"#,
      "remove[0] must be a node id of 64 hexadecimal digits"
    ),
    (
      #"{"command":"consent","add":[\#(Array(repeating: "1", count: 17).joined(separator: ","))]}"#,
      "add lists 17 nodes; the maximum is 16"
    ),
  ]) func `an invalid command is rejected with a reason`(line: String, expectedMessage: String) {
    let error = #expect(throws: AdminCommandError.self) { try AdminCommand(line) }
    #expect(error?.description.contains(expectedMessage) == true, "\(error?.description ?? "")")
  }

  @Test(arguments: [
    (#""block":"sideways""#, "block must be"), (#""lossPercent":101"#, "from 0 to 100"),
    (#""lossPercent":-1"#, "from 0 to 100"), (#""lossPercent":0.00001"#, "four decimals"),
    (#""delayMilliseconds":60001"#, "from 0 to 60000"),
    (#""jitterMilliseconds":"5""#, "from 0 to 60000"),
    (#""speed":1"#, "faults[0].speed is unknown"),
  ]) func `an error names the fault's invalid field`(field: String, expectedMessage: String) {
    let peer = String(repeating: "ab", count: 32)
    let line = "{\"command\":\"faults\",\"faults\":[{\"peer\":\"\(peer)\",\(field)}]}"
    let error = #expect(throws: AdminCommandError.self) { try AdminCommand(line) }
    #expect(error?.description.contains(expectedMessage) == true, "\(error?.description ?? "")")
  }

  @Test func `a duplicate peer is rejected`() {
    let peer = "{\"peer\":\"\(String(repeating: "ab", count: 32))\"}"
    let line = "{\"command\":\"faults\",\"faults\":[\(peer),\(peer)]}"
    #expect(throws: AdminCommandError.self) { try AdminCommand(line) }
  }
}

import CommandLineTool
import Configuration
import JSONText
import ProgramKit
import ProgramTestKit
import Records
import Testing

@Suite struct ClusterStatusTests {
  @Test func `reports the status of each node`() throws {
    let directory = try TestDirectory()
    // Stub node processes that only wait for a signal.
    let launcher = NodeLauncher(program: "/bin/sh") { ["-c", "exec sleep 1000", $0] }
    var cluster = try LocalCluster(creating: directory.path, count: 2, launcher: launcher)
    let peers = [Responses.peer("x", isConnected: true), Responses.peer("y", isConnected: false)]
    try cluster.start(cluster.indices)
    defer { _ = try? cluster.stop(1...2) }
    let servers = try cluster.file.nodes.map { node in
      let port = try #require(node.api.split(separator: ":").last.flatMap { UInt16($0) })
      let status = Responses.status(
        node.id, ["frontier": ["aa": .integer(3), "bb": .integer(4)], "peers": .array(peers)])
      return try FakeServer(port: port) { Responses.serve($0.path, from: ["/v1/status": status]) }
    }
    defer { for server in servers { server.stop() } }
    let tool = Tool.standard { _ in 0 }
    let table = tool.transcript("cluster", "status", "--dir", directory.path)
    #expect(table.status == 0)
    #expect(table.output.contains("01234567"))
    #expect(table.output.contains("1/2"))
    #expect(table.output.hasSuffix("all 2 nodes: roots equal\n"), "\(table.output)")
    try cluster.kill(2)
    let json = tool.transcript("cluster", "status", "--dir", directory.path, "-o", "json")
    #expect(json.status == 1)
    let report = try JSONValue.parse(Array(json.output.utf8))
    #expect(report["nodes"]?.array?.map { $0["alive"]?.bool } == [true, false])
    #expect(report["nodes"]?.array?[0]["bundles"]?.integer == 7)
    #expect(report["rootsEqual"]?.bool == true)
  }

  @Test func `finds the members through one node, with their names and lag`() throws {
    let west = Responses.status("b", ["name": "west", "frontier": ["x": .integer(2)]])
    let east = Responses.status(
      "a", ["name": "east", "frontier": ["x": .integer(5), "y": .integer(1)]])
    let second = try FakeServer { Responses.serve($0.path, from: ["/v1/status": west]) }
    let members = Responses.members(
      Responses.member("b", ["name": "west", "apiAddress": .string(second.url)]),
      Responses.member("a", ["name": "east"]), Responses.member("c", ["role": .null]))
    let first = try FakeServer {
      Responses.serve($0.path, from: ["/v1/status": east, "/v1/members": members])
    }
    defer { for server in [first, second] { server.stop() } }
    let tool = Tool.standard { _ in 0 }
    let json = tool.transcript("cluster", "status", "--api", first.url, "-ojson").output
    let nodes = try #require(try JSONValue.parse(Array(json.utf8))["nodes"]?.array)
    #expect(nodes.map { $0["name"]?.string } == ["east", "west"])
    #expect(nodes.map { $0["behindBundles"]?.integer } == [0, 4])
    let table = tool.transcript("cluster", "status", "--api", first.url).output
    #expect(table.contains(" LAG ") && table.contains("\nwest ") && !table.contains("view of"))
  }

  @Test func `names the field that a node's status lacks`() throws {
    let status = Responses.status("a").merging(["lanesRoot": nil])
    let server = try FakeServer { Responses.serve($0.path, from: ["/v1/status": status]) }
    defer { server.stop() }
    let result = Tool.standard { _ in 0 }.transcript("cluster", "status", "--api", server.url)
    #expect(result.status == 1 && result.errors.contains("GET /v1/status lacks lanesRoot"))
  }

  /// Decodes a view of the control plane, adding the fields that the report ignores.
  private static func control(_ text: String) throws -> ControlView {
    func complete(_ given: JSONValue, with defaults: JSONValue) -> JSONValue {
      .object((given.object ?? []) + (defaults.object ?? []).filter { given[$0.key] == nil })
    }
    let given = try JSONValue.parse(Array(text.utf8))
    let view = (given["view"]?.array ?? []).map { complete($0, with: Responses.liveness("")) }
    return try Responses.decode(
      complete(given.merging(["view": .array(view)]), with: Responses.control()))
  }

  @Test func `includes each node's view of the control plane`() throws {
    func entry(_ index: Int, _ id: String, _ control: String?) throws -> ClusterReport.Node {
      ClusterReport.Node(
        node: ClusterFile.Node(
          index: index, id: id, pid: 1, startTicks: 1, api: "http://127.0.0.1:1", quic: "q",
          dir: "/d"), isAlive: true, status: nil,
        control: try control.map(Self.control))
    }
    let leader = """
      {"role":"leader","term":7,"coordination":"led","members":[{"node":"a","votes":true},
      {"node":"b","votes":true},{"node":"c","votes":false}],
      "view":[{"node":"b","state":"down"},{"node":"c","state":"alive"}]}
      """
    let partitioned = """
      {"role":"follower","term":6,"coordination":"partitioned","members":[{"node":"b",
      "votes":true}],"view":[{"node":"a","state":"suspect"},{"node":"c","state":"down"}]}
      """
    let report = ClusterReport(
      cluster: "x",
      nodes: [try entry(1, "a", leader), try entry(2, "b", partitioned), try entry(3, "c", nil)])
    #expect(report.nodes.map(\.role) == ["leader", "voter", "-"])
    #expect(report.nodes.map(\.term) == [7, 6, nil])
    #expect(report.nodes.map(\.isPartitioned) == [false, true, false])
    #expect(report.nodes.map { report.memberState(of: $0) } == ["suspect", "down", "alive"])
    #expect(report.nodes.map { report.observer(of: $0)?.node.index } == [2, 1, 1])
  }

  @Test func `takes the leader's liveness from a follower, not from a partitioned node`() throws {
    func entry(_ index: Int, _ id: String, _ control: String) throws -> ClusterReport.Node {
      ClusterReport.Node(
        node: ClusterFile.Node(
          index: index, id: id, pid: 1, startTicks: 1, api: "a", quic: "q", dir: "/d"),
        isAlive: true, status: nil, control: try Self.control(control))
    }
    let partitioned = #"{"role":"follower","term":9,"coordination":"partitioned","#
    let report = ClusterReport(
      cluster: "x",
      nodes: [
        try entry(1, "a", partitioned + #""view":[{"node":"b","state":"down"}]}"#),
        try entry(
          2, "b", #"{"role":"leader","term":7,"coordination":"led","view":[]}"#),
        try entry(
          3, "c",
          #"{"role":"follower","term":7,"coordination":"led","#
            + #""view":[{"node":"b","state":"alive"}]}"#
        ),
      ])
    #expect(report.memberState(of: report.nodes[1]) == "alive")
    #expect(report.observer(of: report.nodes[1])?.node.index == 3)
  }

  @Test func `names the members that block the latest protocol version`() throws {
    func blocker(active: UInt16, outdated: UInt16 = ProtocolVersion.floor) throws -> String? {
      let control = Responses.control([
        "rules": Responses.rules(active: active),
        "view": [
          Responses.liveness("1"),
          Responses.liveness("2", ["rules": .number(outdated)]),
          Responses.liveness("3", ["rules": .integer(0)]),
          Responses.liveness("4", ["rules": .integer(0), "state": "removed"]),
        ],
      ])
      let nodes = try (1...4).map { index in
        ClusterReport.Node(
          node: ClusterFile.Node(
            index: index, id: "\(index)", pid: 1, startTicks: 1, api: "a", quic: "q", dir: "/d"),
          isAlive: true, status: nil, control: index == 1 ? try Responses.decode(control) : nil)
      }
      return ClusterReport(cluster: "x", nodes: nodes).upgradeBlocker
    }
    #expect(
      try blocker(active: ProtocolVersion.floor)
        == "the features of protocol version \(ProtocolVersion.latest) are waiting for node-2 "
        + "(release \(ProtocolVersion.floorRelease)), node-3 (version unknown): upgrade, start or "
        + "remove these nodes")
    #expect(try blocker(active: ProtocolVersion.latest) == nil)
    let refused = ProtocolVersion.floor - 1
    #expect(try blocker(active: refused, outdated: refused) == nil)
  }

  @Test func `lists the nodes' health conditions without duplicates`() throws {
    func entry(_ index: Int, _ conditions: JSONValue?, isAlive: Bool = true) throws
      -> ClusterReport.Node
    {
      ClusterReport.Node(
        node: ClusterFile.Node(
          index: index, id: "\(index)", pid: 1, startTicks: 1, api: "a", quic: "q",
          dir: "/d/node-\(index)"),
        isAlive: isAlive,
        status: try conditions.map {
          try Responses.decode(Responses.status("node-\(index)", ["troubles": $0]))
        })
    }
    let noQuorum: JSONValue = ["name": "no-quorum", "reason": "few", "remedy": "start them"]
    let full: JSONValue = ["name": "disk-full", "reason": "it is full", "remedy": "make room"]
    let report = ClusterReport(
      cluster: "x",
      nodes: [
        try entry(1, [noQuorum]), try entry(2, [full]), try entry(3, [noQuorum]), try entry(4, []),
        try entry(5, nil), try entry(6, nil, isAlive: false),
      ])
    #expect(
      report.conditions == [
        "node-1, node-3: no-quorum: few; start them", "node-2: disk-full: it is full; make room",
        "node-5: is running but does not respond; see the end of /d/node-5/node.log",
      ])
  }
}

import Platform
import Configuration
import Foundation
import Glibc
import JSONText
import Primitives
import ProgramKit
import ProgramTestKit
import Records
import Telemetry
import Testing

@Suite struct ClusterTests {
  private let directory: TestDirectory

  init() throws { directory = try TestDirectory() }

  /// Returns a launcher of stub nodes: shells that print a line, then wait for a signal.
  private static func launcher(_ script: String = "echo started; exec sleep 1000") -> NodeLauncher {
    NodeLauncher(program: "/bin/sh") { ["-c", script, $0] }
  }

  /// Starts a fake server on the node's API port.
  private static func fakeAPI(
    _ node: ClusterFile.Node, id: String? = nil, _ extraFields: String = ""
  ) throws -> FakeServer {
    let port = try #require(node.api.split(separator: ":").last.flatMap { UInt16($0) })
    let status = #"{"node": "\#(id ?? node.id)", "cluster": "cafe0123456789"\#(extraFields)}"#
    return try FakeServer(port: port) { _ in (200, status) }
  }

  @Test func `creates node directories with valid configurations`() throws {
    let cluster = try LocalCluster(
      creating: directory.path, count: 3, logLevel: .debug, launcher: Self.launcher())
    #expect(LocalCluster.exists(in: directory.path) && cluster.running.isEmpty)
    var ports: Set<UInt16> = []
    for node in cluster.file.nodes {
      let configuration = try NodeConfiguration(loading: node.dir)
      #expect(configuration.node.key.hexadecimal == node.id)
      #expect(configuration.cluster.digest.hexadecimal == cluster.file.cluster)
      #expect(configuration.genesis.voters.count == 3)
      #expect(configuration.settings.logLevel == .debug)
      #expect(node.api == "http://\(configuration.settings.apiListen)")
      #expect(node.quic == configuration.settings.transportListen[0].description)
      ports.insert(configuration.settings.apiListen.port)
      let token = try OperatorToken(contentsOf: cluster.file.operatorTokenFile)
      #expect(configuration.operatorTokenDigest == token.digest)
    }
    #expect(ports.count == 3 && !ports.contains(0))
  }

  @Test func `makes its first ten nodes validators`() throws {
    let cluster = try LocalCluster(
      creating: directory.path, count: 12, launcher: Self.launcher())
    let genesis = try NodeConfiguration(loading: cluster.node(1).dir).genesis
    #expect(genesis.voters.count == 12)
    let validators = Set(genesis.validators.map(\.key.hexadecimal))
    #expect(validators == Set(cluster.file.nodes.prefix(10).map(\.id)))
  }

  @Test func `is not created if a requested port is in use`() throws {
    let occupant = try FakeServer { _ in (200, "{}") }
    defer { occupant.stop() }
    let base = Int(occupant.port) - 1
    #expect(throws: ConfigurationError.self) {
      try LocalCluster(
        creating: directory.file("taken"), count: 1, basePort: base, launcher: Self.launcher())
    }
    #expect(!LocalCluster.exists(in: directory.file("taken")))
  }

  @Test func `starts detached nodes and records them in the cluster file`() throws {
    var cluster = try LocalCluster(
      creating: directory.path, count: 2, launcher: Self.launcher())
    #expect(try cluster.start(cluster.indices) == [1, 2])
    defer { _ = try? cluster.stop(1...2) }
    let servers = try cluster.file.nodes.map { try Self.fakeAPI($0) }
    defer { for fakeAPI in servers { fakeAPI.stop() } }
    try cluster.waitUntilReady(cluster.indices, withQuorum: true)
    #expect(servers.allSatisfy { $0.requests.contains { $0.path == "/ready?quorum=1" } })
    let other = try LocalCluster(opening: directory.path, launcher: Self.launcher())
    #expect(other.file == cluster.file)
    #expect(other.running == [1, 2])
    for node in other.file.nodes { #expect(getsid(node.pid) == node.pid) }
    #expect(try cluster.start(cluster.indices).isEmpty)
  }

  @Test func `kills, restarts and stops individual nodes`() throws {
    var cluster = try LocalCluster(creating: directory.path, count: 2, launcher: Self.launcher())
    try cluster.start(cluster.indices)
    defer { _ = try? cluster.stop(1...2) }
    let first = cluster.file.nodes[1].pid
    #expect(try cluster.kill(2))
    #expect(cluster.running == [1])
    #expect(try cluster.kill(2) == false)
    #expect(try cluster.start([2]) == [2])
    #expect(cluster.running == [1, 2])
    #expect(cluster.file.nodes[1].pid != first)
    #expect(
      try LocalCluster(opening: directory.path, launcher: Self.launcher()).file == cluster.file)
    #expect(try cluster.stop([1]).isEmpty)
    #expect(cluster.running == [2])
  }

  @Test func `kills nodes that ignore SIGTERM`() throws {
    let ready = directory.file("ready")
    let script = "trap '' TERM; touch \(ready); exec sleep 1000"
    var cluster = try LocalCluster(
      creating: directory.path, count: 1, launcher: Self.launcher(script))
    try cluster.start([1])
    var backoff = Backoff(milliseconds: 60_000)
    while !Files.exists(ready) {
      guard backoff.wait() else {
        Issue.record("the node did not start")
        return
      }
    }
    #expect(try cluster.stop([1], milliseconds: 50) == [1])
    #expect(cluster.running.isEmpty)
  }

  @Test func `shows the log of a node that exits before it is ready`() throws {
    let script = "echo one; echo the disk is on fire >&2; exit 3"
    var cluster = try LocalCluster(
      creating: directory.path, count: 1, launcher: Self.launcher(script))
    // The second attempt also shows only the lines logged since its own start.
    for _ in 1...2 {
      try cluster.start([1])
      do {
        try cluster.waitUntilReady([1])
        Issue.record("a node that ended is not ready")
      } catch {
        let text = "\(error)"
        #expect(text.hasPrefix("node-1 exited before it was ready; last lines of"), "\(text)")
        #expect(text.hasSuffix("/node.log:\n  one\n  the disk is on fire"), "\(text)")
      }
    }
  }

  @Test func `times out on a node that never becomes ready`() throws {
    var cluster = try LocalCluster(creating: directory.path, count: 1, launcher: Self.launcher())
    try cluster.start([1])
    defer { _ = try? cluster.stop([1]) }
    #expect(throws: NotReadyError.self) { try cluster.waitUntilReady([1], milliseconds: 100) }
  }

  @Test func `does not signal a process that reuses a node's PID`() throws {
    var cluster = try LocalCluster(creating: directory.path, count: 1, launcher: Self.launcher())
    try cluster.start([1])
    defer { _ = try? cluster.stop([1]) }
    var file = cluster.file
    file.nodes[0].startTicks -= 1
    try file.write(in: directory.path)
    let stale = try LocalCluster(opening: directory.path, launcher: Self.launcher())
    #expect(stale.running.isEmpty)
    #expect(try stale.kill(1) == false)
    #expect(try stale.stop([1]).isEmpty)
    #expect(cluster.running == [1])
  }

  /// Copies the cluster's directory and returns the new path.
  private func copy(_ name: String) throws -> String {
    let target = directory.file(name)
    try FileManager.default.copyItem(atPath: directory.file("work"), toPath: target)
    return target
  }

  @Test func `controls only its own nodes after its directory is copied or moved`() throws {
    var work = try LocalCluster(
      creating: directory.file("work"), count: 2, launcher: Self.launcher())
    try work.start([1, 2])
    defer { _ = try? work.stop(1...2) }
    var live = try LocalCluster(opening: try copy("a copy, für später"), launcher: Self.launcher())
    #expect(live.running.isEmpty)
    #expect(try live.stop(1...2).isEmpty)
    #expect(work.running == [1, 2])
    #expect(live.file.nodes.map(\.dir) == (1...2).map { "\(live.directory)/node-\($0)" })
    #expect(live.file.operatorTokenFile == "\(live.directory)/operator.token")
    #expect(try live.start([2]) == [2])
    defer { _ = try? live.stop([2]) }
    #expect(try LocalCluster(opening: live.directory, launcher: Self.launcher()).running == [2])
    #expect(Files.exists("\(live.directory)/node-2/node.log"))
    // Nodes are identified by their working directory, even after it is renamed.
    let moved = directory.file("moved")
    #expect(rename(directory.file("work"), moved) == 0)
    let link = directory.file("link")
    #expect(symlink(moved, link) == 0)
    for path in [moved, link, "\(link)/"] {
      let other = try LocalCluster(opening: path, launcher: Self.launcher())
      #expect(other.running == [1, 2])
    }
    let last = try LocalCluster(opening: moved, launcher: Self.launcher())
    #expect(try last.stop(1...2).isEmpty)
    #expect(last.running.isEmpty && live.running == [2])
  }

  @Test func `lists all secret files with insecure permissions in one error`() throws {
    var cluster = try LocalCluster(creating: directory.path, count: 2, launcher: Self.launcher())
    let secrets =
      cluster.file.nodes.flatMap { ["\($0.dir)/node.key", "\($0.dir)/operator.token"] }
      + [cluster.file.operatorTokenFile]
    for path in secrets { #expect(chmod(path, 0o644) == 0) }
    do {
      try cluster.start(cluster.indices)
      Issue.record("nodes with open secrets were started")
    } catch {
      #expect("\(error)".hasSuffix("chmod 600 \(secrets.joined(separator: " "))"), "\(error)")
    }
    #expect(cluster.running.isEmpty)
    // The permissions of the operator's own token file do not block startup.
    for path in secrets.dropLast() { #expect(chmod(path, 0o600) == 0) }
    #expect(try cluster.start([1]) == [1])
    #expect(try cluster.stop([1]).isEmpty)
  }

  @Test func `does not start a node whose port is in use or whose directory is missing`() throws {
    var cluster = try LocalCluster(creating: directory.path, count: 3, launcher: Self.launcher())
    let foreignNode = try Self.fakeAPI(
      cluster.file.nodes[0], id: String(repeating: "ab", count: 32))
    defer { foreignNode.stop() }
    try Files.removeTree(cluster.file.nodes[1].dir)
    var refusals: [String] = []
    #expect(try cluster.start([1, 2, 3]) { refusals.append("\($0)") } == [3])
    defer { _ = try? cluster.stop([3]) }
    #expect(refusals.count == 2)
    #expect(
      refusals[0].hasPrefix(
        "node-1 was not started: node abababab of another cluster, cafe0123, is using"))
    #expect(refusals[1].contains("node-2 is missing"), "\(refusals[1])")
    #expect(throws: NotReadyError.self) { try cluster.start([1]) }
    // A different node on the same port does not pass the readiness check.
    let fakeAPI = try Self.fakeAPI(cluster.file.nodes[2], id: "another")
    defer { fakeAPI.stop() }
    #expect(throws: NotReadyError.self) { try cluster.waitUntilReady([3], milliseconds: 50) }
  }

  @Test func `is recovered from its node directories when cluster.json is lost`() throws {
    let cluster = try LocalCluster(creating: directory.path, count: 3, launcher: Self.launcher())
    try Files.remove(directory.file("cluster.json"))
    let reopened = try LocalCluster(opening: directory.path, launcher: Self.launcher())
    #expect(reopened.file == cluster.file)
    try Files.removeTree(directory.file("node-3"))
    #expect(throws: ConfigurationError.self) {
      try LocalCluster(opening: directory.path, launcher: Self.launcher())
    }
  }

  @Test func `reads addresses from its nodes' configuration files`() throws {
    var cluster = try LocalCluster(creating: directory.path, count: 1, launcher: Self.launcher())
    let path = "\(cluster.file.nodes[0].dir)/node.json"
    let text = String(decoding: try Files.read(path), as: UTF8.self)
    try Files.replace(path, with: Array(text.replacing("127.0.0.1:", with: "127.0.0.9:").utf8))
    try cluster.start([1])
    defer { _ = try? cluster.stop([1]) }
    let node = try LocalCluster(opening: directory.path, launcher: Self.launcher()).node(1)
    #expect(node.api.hasPrefix("http://127.0.0.9:") && node.quic.hasPrefix("127.0.0.9:"))
  }

  @Test func `is locked by one command at a time`() throws {
    let lock = try ClusterLock(directory.path)
    withExtendedLifetime(lock) {
      let descriptor = open(directory.file("cluster.lock"), O_RDWR | O_CLOEXEC)
      defer { close(descriptor) }
      #expect(flock(descriptor, LOCK_EX | LOCK_NB) == -1 && errno == EWOULDBLOCK)
    }
  }

  @Test func `rejects a node number out of range`() throws {
    let cluster = try LocalCluster(creating: directory.path, count: 2, launcher: Self.launcher())
    #expect(throws: UsageError("node 3 does not exist: this cluster has 2")) {
      try cluster.kill(3)
    }
  }

}

@Suite struct ProcessesTests {
  @Test func `are identified by PID and start time`() throws {
    let own = try #require(ProcessIdentity(current: getpid()))
    #expect(own.isAlive)
    #expect(!ProcessIdentity(pid: getpid(), startTicks: own.startTicks + 1).isAlive)
    #expect(!ProcessIdentity(pid: 0, startTicks: 0).isAlive)
    #expect(ProcessIdentity(current: -1) == nil)
  }

  @Test(arguments: [
    "1 (a) b) c) S 0 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 777 0 0",
    "1 () S 0 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 777 0 0",
  ])
  func `are parsed even if their name is empty or contains parentheses`(text: String) throws {
    let entry = try #require(ProcessIdentity.parse(text))
    #expect(!entry.hasExited)
    #expect(entry.startTicks == 777)
  }

  @Test(arguments: [(1, true), (3, false)])
  func `end with their last thread`(threads: Int, hasEnded: Bool) throws {
    let text = "1 (a) Z 0 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 \(threads) 0 777 0 0"
    #expect(try #require(ProcessIdentity.parse(text)).hasExited == hasEnded)
  }

  @Test(arguments: ["", "1 (a", "1 (a) S", "1 (a) S 0 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 x"])
  func `are not parsed from a malformed stat line`(text: String) {
    #expect(ProcessIdentity.parse(text) == nil)
  }
}

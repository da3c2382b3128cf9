import Platform
import CommandLineTool
import Configuration
import Glibc
import ProgramKit
import ProgramTestKit
import Testing

@Suite struct KeyCommandTests {
  @Test func `print a value or report that the key is missing`() throws {
    let node = try ScriptedNode { request in
      request.path == "/v1/kv/a%2Fb%3F"
        ? (200, #"{"value":"one","version":3}"#) : (404, #"{"type":"/problems/not-found"}"#)
    }
    #expect(node.run("kv get a/b?").output == "one\n")
    #expect(node.run("kv get a/b? --raw").output == "one")
    #expect(node.run("kv get a/b? -ojson").output.contains(#""version": 3"#))
    let missing = node.run("kv get c")
    #expect(missing.status == 1 && missing.errors.contains("key 'c' not found"))
  }

  @Test(arguments: [200, 409])
  func `put with a version and a new lease, which a conflict revokes`(status: Int) throws {
    let node = try ScriptedNode { request in
      request.method == "PUT" ? (status, #"{"version":8}"#) : (201, #"{"lease":7}"#)
    }
    let result = node.run("kv put k v --if-version 0 --ttl 2m")
    #expect(
      node.server.requests.prefix(2).map(\.body) == [
        #"{"ttlMilliseconds":120000}"#, #"{"valueBase64":"dg==","ifVersion":0,"lease":7}"#,
      ])
    #expect(result.output == (status == 200 ? "version  8\nlease    7\n" : ""))
    #expect(node.calls.contains("DELETE /v1/leases/7") == (status == 409))
  }

  @Test(arguments: [
    "kv put k v --ttl 1ms", "kv put k v --ttl soon", "kv put k v --ttl 5 --lease 1",
    "kv delete k --prefix --if-version 1", "kv get k --dir x", "kv list --limit 0", "lock",
  ])
  func `reject an invalid command line before any request`(line: String) throws {
    let node = try ScriptedNode { _ in (200, "{}") }
    #expect(node.run(line).status == 64 && node.calls.isEmpty)
  }

  @Test func `read a value from the input's current offset`() throws {
    let directory = try TestDirectory()
    let path = directory.file("input")
    try Files.create(path, Array("head\nbody".utf8))
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    defer { close(descriptor) }
    _ = lseek(descriptor, 5, SEEK_SET)
    let bytes = try Files.read(ByteStream(descriptor, name: path), limit: 4)
    #expect(bytes == Array("body".utf8))
  }

  @Test func `list and delete a prefix across pages`() throws {
    let node = try ScriptedNode { request in
      if request.method == "DELETE" { return (200, #"{"deleted":true}"#) }
      return request.path.contains("after=j1")
        ? (200, #"{"entries":[{"key":"j2","valueBase64":"/w==","version":2}],"revision":9}"#)
        : (200, #"{"entries":[{"key":"j1","value":"x","version":1}],"more":true,"revision":8}"#)
    }
    #expect(
      node.run("kv list j").output == """
        KEY  VERSION  LEASE  VALUE
        j1         1      -  x
        j2         2      -  (1 bytes of binary data)

        """)
    #expect(node.run("kv list j -ojson").output.contains(#""revision": 8"#))
    let page = node.run("kv list j --limit 1 --keys-only")
    #expect(page.output == "j1\n" && page.errors.contains("--after j1"))
    #expect(node.run("kv delete j --prefix").output == "deleted  2\n")
    #expect(node.calls.suffix(2) == ["DELETE /v1/kv/j1", "DELETE /v1/kv/j2"])
  }

  @Test func `delete a prefix around a key of the operator, and say so`() throws {
    let node = try ScriptedNode { request in
      guard request.method == "DELETE" else {
        return (200, #"{"entries":[{"key":"j1","version":1},{"key":"j2","version":2}]}"#)
      }
      return request.path == "/v1/kv/j1"
        ? (403, #"{"type":"/problems/forbidden","detail":"not yours"}"#)
        : (200, #"{"deleted":true}"#)
    }
    let result = node.run("kv delete j --prefix")
    #expect(result.status == 1 && result.output == "deleted  1\n")
    #expect(result.errors.contains("kept 'j1': not yours"))
  }

  @Test func `resume a watch at the next node`() throws {
    let first = try FakeServer { _ in
      let put = #""value":"v","version":4,"created":4,"revision":4}"#
      return (
        200,
        "event: put\ndata: {\"key\":\"k2\",\(put)\n\n"
          + "event: put\nid: 4\ndata: {\"key\":\"k\",\(put)\n\n"
      )
    }
    let second = try FakeServer { _ in
      (200, "event: delete\nid: 5\ndata: {\"key\":\"k\",\"formerVersion\":4,\"revision\":5}\n\n")
    }
    defer { for server in [first, second] { server.stop() } }
    let result = Tool.standard { _ in 0 }
      .transcript("kv", "watch", "k", "--count", "2", "--api", "\(first.url),\(second.url)")
    #expect(result.output == "4  put  k  v\n5  delete  k\n", "\(result)")
    #expect(second.requests.first?.headers.contains("Last-Event-ID: 4") == true)
  }

  @Test func `write with the operator token of a cluster directory`() throws {
    let directory = try TestDirectory()
    let launcher = NodeLauncher(program: "/bin/false") { _ in [] }
    let cluster = try LocalCluster(creating: directory.path, count: 1, launcher: launcher)
    let port = cluster.file.nodes[0].api.split(separator: ":").last.flatMap { UInt16($0) }
    let server = try FakeServer(port: try #require(port)) { _ in (200, "{}") }
    defer { server.stop() }
    let tool = Tool.standard { _ in 0 }
    #expect(tool.transcript("kv", "put", "k", "v", "--dir", directory.path).status == 0)
    let token = try SecretFile.read(cluster.file.operatorTokenFile)
    #expect(server.requests.last?.headers.contains("Bearer \(token)") == true)
  }
}

@Suite struct LockCommandTests {
  private func makeNode(lock: Int = 200, renewal: Int = 200) throws -> ScriptedNode {
    try ScriptedNode { request in
      if request.path.hasSuffix("keepalive") { return (renewal, #"{"type":"/p/not-found"}"#) }
      return request.path.hasPrefix("/v1/locks/")
        ? (lock, #"{"token":42,"type":"/p/lock-taken"}"#) : (200, #"{"lease":7}"#)
    }
  }

  @Test func `passes the fencing token to the command and returns its exit status`() throws {
    let node = try makeNode()
    #expect(
      node.run("lock a", command: ["sh", "-c", "exit $SWARMORACLE_FENCING_TOKEN"]).status == 42)
    #expect(node.calls.last == "DELETE /v1/leases/7")
    #expect(node.run("lock a", command: ["sh", "-c", "kill -9 $$"]).status == 137)
  }

  @Test func `runs nothing without the lock, and does not lock for a nonexistent program`() throws {
    let node = try makeNode(lock: 409)
    #expect(node.run("lock a", command: ["/nonexistent"]).status == 127 && node.calls.isEmpty)
    let file = node.directory.file("ran")
    #expect(node.run("lock a --timeout 0", command: ["touch", file]).status == 75)
    #expect(!Files.exists(file) && node.calls.last == "DELETE /v1/leases/7")
  }

  @Test func `acquires no lock if the command is missing`() throws {
    let node = try makeNode(lock: 409)
    let result = Tool.standard { _ in 0 }
      .transcript("lock", "a", "--timeout", "0", "--api", node.server.url, "--")
    #expect(result.status == 64 && result.errors.contains("COMMAND is missing"), "\(result)")
    #expect(node.calls.isEmpty)
  }

  @Test func `lets the command survive a hangup under nohup`() throws {
    let node = try makeNode()
    let previousHandler = signal(SIGHUP, SIG_IGN)
    defer { signal(SIGHUP, previousHandler) }
    #expect(node.run("lock a", command: ["sh", "-c", "kill -HUP $$; exit 3"]).status == 3)
  }

  @Test(arguments: [false, true])
  func `stops the command and its children when the lease is lost`(isOrphan: Bool) throws {
    let node = try makeNode(renewal: 404)
    let file = node.directory.file("child")
    let start = "tail -f /dev/null & echo $! > \(file)"
    let script = isOrphan ? "(\(start)); tail -f /dev/null" : "\(start); wait"
    let result = node.run("lock a --ttl 6s", command: ["sh", "-c", script])
    #expect(result.status == 1 && result.errors.contains("lost the lock 'a'"), "\(result)")
    let child = try #require(
      Int32(String(decoding: try Files.read(file).dropLast(), as: UTF8.self)))
    #expect(ProcessIdentity(current: child)?.isAlive != true)
  }
}

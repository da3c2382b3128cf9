import Glibc
import Testing

@Suite(.waitsForNodes)
struct ProcessOwnershipTests {
  @Test func `a swarm stops its nodes, even those that are still referenced`() throws {
    var swarm: TestSwarm? = try TestSwarm(voters: 1)
    let node = try #require(try swarm?.start(1))
    #expect(node.isRunning)
    swarm = nil
    #expect(!node.isRunning)
  }

  @Test func `a paused child is killed and reaped with its last reference`() throws {
    let swarm = try TestSwarm(voters: 1)
    swarm.releasePorts()
    var node: NodeChild? = try NodeChild(["node", "start", "--dir", swarm.members[0].directory])
    let pid = try #require(node?.pid)
    try #require(node?.line(containing: "the node is up") != nil)
    node?.send(SIGSTOP)
    node = nil
    #expect(kill(pid, 0) == -1)
  }
}

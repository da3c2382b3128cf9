import Foundation
import Testing

/// Corruption of the small state files that a node keeps beside its databases.
@Suite(.waitsForNodes)
struct StateFileTests {
  private func write(_ bytes: [UInt8], _ name: String, of swarm: TestSwarm) throws {
    let data = "\(swarm.members[0].directory)/data"
    try FileManager.default.createDirectory(atPath: data, withIntermediateDirectories: true)
    try Data(bytes).write(to: URL(fileURLWithPath: "\(data)/\(name)"))
  }

  @Test func `a corrupt peers file does not prevent startup`() throws {
    let swarm = try TestSwarm(voters: 1)
    try write(
      [0xff, 0, 10] + Array("12 34 56\nzz 127.0.0.1:1\n00 nowhere\n".utf8), "peers", of: swarm)
    let node = try swarm.start(1)
    _ = try swarm.register("somebody")
    node.send(SIGTERM)
    #expect(node.waitForExit() == 0)
  }

  @Test(arguments: ["", "wanted elsewhere\n", "aside\n", "none none none\n", "wanted all all\n"])
  func `startup rejects a corrupt rejoin file and names it`(text: String) throws {
    let swarm = try TestSwarm(voters: 1)
    try write(Array(text.utf8), "rejoin", of: swarm)
    let node = try NodeChild(["node", "start", "--dir", swarm.members[0].directory])
    #expect(node.line(containing: "could not start", "data/rejoin cannot be read") != nil)
    #expect(node.waitForExit() == 1)
  }
}

import Drills
import Histories
import ScenarioKit
import ScenarioLanguage
import Testing

struct NetworkFaultsTests {
  /// Returns three nodes with all faults of a scenario in effect, and the faults' IDs.
  private func network(_ text: String) throws -> (faults: NetworkFaults, ids: [Int]) {
    let scenario = try Scenario(name: "test", parsing: "nodes 3\n" + text)
    var faults = NetworkFaults(
      nodeCount: 3, network: scenario.network.isExplicit ? scenario.network : nil)
    let ids = scenario.steps.map { faults.begin($0.fault, at: 1) }
    return (faults, ids)
  }

  @Test func `ending a fault leaves those that overlap it`() throws {
    var (faults, ids) = try network("at 1s isolate 1\nat 1s partition 1 | 2")
    faults.end(ids[0], at: 7)
    #expect(faults.blocked == [.init(from: 0, to: 1), .init(from: 1, to: 0)])
    #expect(faults.links.links(of: 0).map(\.peer) == [1])
    #expect(faults.partitions.map(\.end) == [7, .max])
  }

  @Test func `healing ends every fault, so that a later end changes nothing`() throws {
    var (faults, ids) = try network("at 1s isolate 1\nat 1s slow network 5ms")
    faults.heal(at: 5)
    #expect(!faults.links.isDisrupted && !faults.isActive(ids[0]))
    _ = faults.begin(.partition([[0], [1]]), at: 6)
    faults.end(ids[0], at: 7)
    #expect(faults.blocked.count == 2)
    #expect(faults.partitions.map(\.end) == [5, .max])
  }

  @Test func `the longest delay includes distances and slowdowns, but no clog`() throws {
    let faults = try network(
      "distance 1 2 100ms\nat 1s slow network 20ms\nat 1s clog 1 -> 3 for 5s"
    ).faults
    #expect(faults.delayMax == 130_000_000)
    #expect(faults.blocked == [.init(from: 0, to: 2)])
  }
}

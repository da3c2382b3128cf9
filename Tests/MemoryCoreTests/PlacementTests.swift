import MemoryCore
import Primitives
import Records
import Testing

struct PlacementTests {
  private static let nodes = (1...9).map { number in
    PlacedNode(
      node: NodeID(key: Digest(words: UInt64(number), 0, 0, 0)),
      labels: number > 7 ? ["skills"] : [])
  }
  private static let spaces = (1...500).map { SpaceID(high: 3, low: UInt64($0)) }

  @Test func `a space gets the requested number of replicas, regardless of node order`() {
    for (index, space) in Self.spaces.enumerated() {
      let count = index % 5
      let replicas = Placement.replicas(of: space, count: count, among: Self.nodes)
      #expect(replicas.count == (count == 0 ? Placement.replicas : count))
      #expect(Set(replicas).count == replicas.count)
      #expect(replicas == Placement.replicas(of: space, count: count, among: Self.nodes.reversed()))
    }
    #expect(Placement.replicas(of: Self.spaces[0], among: Array(Self.nodes.prefix(2))).count == 2)
    #expect(Placement.replicas(of: Self.spaces[0], among: []).isEmpty)
  }

  @Test func `a node of last resort replicates only what the others cannot`() {
    let laptops = Self.nodes[3...].map {
      PlacedNode(node: $0.node, labels: $0.labels, isLastResort: true)
    }
    let servers = Self.nodes[..<3].map(\.node)
    let nodes = Self.nodes[..<3] + laptops
    for space in Self.spaces {
      #expect(Set(Placement.replicas(of: space, among: Array(nodes))) == Set(servers))
      #expect(
        Set(Placement.replicas(of: space, count: 4, among: Array(nodes))).isStrictSuperset(
          of: servers))
      #expect(Placement.replicas(of: space, label: "skills", among: Array(nodes)).count == 2)
    }
  }

  @Test func `removing a node moves only the spaces that it replicated`() {
    let removed = Self.nodes[4].node
    let remaining = Self.nodes.filter { $0.node != removed }
    var moved = 0
    for space in Self.spaces {
      let before = Placement.replicas(of: space, among: Self.nodes)
      let after = Placement.replicas(of: space, among: remaining)
      #expect(before.filter { $0 != removed } == after.filter(before.contains))
      moved += before == after ? 0 : 1
    }
    // Three of the nine nodes replicate each space.
    #expect((100...240).contains(moved))
  }

  @Test func `a label restricts a space to the nodes that have it, if there are any`() {
    let labeled = Set(Self.nodes.suffix(2).map(\.node))
    for space in Self.spaces.prefix(50) {
      #expect(Set(Placement.replicas(of: space, label: "skills", among: Self.nodes)) == labeled)
      let unlabeled = Placement.replicas(of: space, among: Self.nodes)
      #expect(Placement.replicas(of: space, label: "unknown", among: Self.nodes) == unlabeled)
    }
  }
}

import MemoryCore
import Operations
import Primitives
import Records
import Testing

/// Fixtures for stamped facts that tests apply in every order.
struct Facts {
  static let ann = AgentID(high: 1, low: 1)
  static let ben = AgentID(high: 1, low: 2)
  static let cat = AgentID(high: 1, low: 3)
  static let shared = SpaceID(high: 7, low: 7)

  static func stamp(_ milliseconds: UInt64, lane: UInt64 = 1) -> OperationStamp {
    OperationStamp(
      time: HybridTime(milliseconds: milliseconds, counter: 0),
      lane: LaneID(digest: Digest(words: lane, 0, 0, 0)), number: milliseconds, index: 0)
  }

  static func description(
    _ agent: AgentID = ann, _ space: SpaceID = shared, name: String = "shared",
    readers: SpaceReaders = .admitted, key: UInt64 = 1
  ) -> MemoryOperation {
    .describe(
      SpaceDescription(
        agent: agent, space: space, name: name, readers: readers, key: Digest(words: key, 0, 0, 0)))
  }

  static func admission(
    _ agent: AgentID = ann, _ reader: AgentID = ben, _ right: SpaceRight = .read
  ) -> MemoryOperation {
    .admit(SpaceAdmission(agent: agent, space: shared, reader: reader, right: right))
  }

  static func permutations<Element>(of list: [Element]) -> [[Element]] {
    guard let last = list.last else { return [[]] }
    return permutations(of: Array(list.dropLast())).flatMap { order in
      (0...order.count).map { index in
        var order = order
        order.insert(last, at: index)
        return order
      }
    }
  }
}

struct SpaceDirectoryTests {
  private func directory(
    _ facts: [(MemoryOperation, OperationStamp)]
  ) -> SpaceDirectory {
    var directory = SpaceDirectory()
    for (operation, stamp) in facts { directory.apply(operation, at: stamp) }
    return directory
  }

  @Test func `ownership and access rights do not depend on the order of facts`() {
    let facts: [(MemoryOperation, OperationStamp)] = [
      (Facts.description(), Facts.stamp(10)),
      (Facts.description(name: "renamed", key: 2), Facts.stamp(20)),
      (Facts.description(Facts.ben, name: "mine", readers: .swarm, key: 3), Facts.stamp(15)),
      (Facts.admission(), Facts.stamp(30)),
      (Facts.admission(Facts.ann, Facts.ben, .write), Facts.stamp(40)),
      (Facts.admission(Facts.ben, Facts.cat, .write), Facts.stamp(50)),
    ]
    for order in Facts.permutations(of: facts) {
      let directory = directory(order)
      let space = directory.space(Facts.shared)
      #expect(space?.owner == Facts.ann)
      #expect(space?.description.name == "renamed")
      #expect(space?.createdMilliseconds == 10)
      #expect(space?.keys.map(\.words.0) == [1, 3, 2])
      #expect(directory.right(of: Facts.ann, in: Facts.shared) == .write)
      #expect(directory.right(of: Facts.ben, in: Facts.shared) == .write)
      #expect(directory.right(of: Facts.cat, in: Facts.shared) == .nothing)
      #expect(directory.spaces(of: Facts.ben) == [Facts.shared])
      #expect(directory.spaces(of: Facts.cat) == [])
    }
  }

  @Test func `a space that its owner has deleted stays deleted`() {
    let facts: [(MemoryOperation, OperationStamp)] = [
      (Facts.description(), Facts.stamp(10)),
      (
        .forget(MemoryDeletion(agent: Facts.ann, space: Facts.shared, memory: nil)), Facts.stamp(20)
      ),
      (Facts.description(name: "back"), Facts.stamp(30)),
      (.erase(SpaceErasure(space: Facts.shared)), Facts.stamp(40, lane: 9)),
    ]
    for order in Facts.permutations(of: facts) {
      let directory = directory(order)
      #expect(directory.isForgotten(Facts.shared))
      #expect(directory.space(Facts.shared) == nil)
      #expect(directory.forgotten == [Facts.shared])
      #expect(directory.right(of: Facts.ann, in: Facts.shared) == .nothing)
      #expect(directory.erasures(of: Facts.shared) == [Facts.stamp(0, lane: 9).lane])
    }
  }

  @Test func `no agent can delete another agent's space or the common space`() {
    let directory = directory([
      (Facts.description(), Facts.stamp(10)),
      (
        .forget(MemoryDeletion(agent: Facts.ben, space: Facts.shared, memory: nil)), Facts.stamp(20)
      ),
      (Facts.description(Facts.ben, .common, readers: .owner), Facts.stamp(30)),
      (.forget(MemoryDeletion(agent: Facts.ben, space: .common, memory: nil)), Facts.stamp(40)),
    ])
    #expect(!directory.isForgotten(Facts.shared))
    #expect(!directory.isForgotten(.common))
    #expect(directory.space(.common)?.owner == nil)
    #expect(directory.space(.common)?.description.readers == .swarm)
    #expect(directory.right(of: Facts.cat, in: .common) == .write)
  }

  @Test func `an agent gets a new private space after deleting the previous one`() {
    var directory = SpaceDirectory()
    let first = directory.ownSpace(of: Facts.ann)
    #expect(first == .own(of: Facts.ann))
    #expect(directory.right(of: Facts.ann, in: first) == .write)
    #expect(directory.right(of: Facts.ben, in: first) == .nothing)
    directory.apply(Facts.description(Facts.ann, first), at: Facts.stamp(1))
    directory.apply(
      .forget(MemoryDeletion(agent: Facts.ann, space: first, memory: nil)), at: Facts.stamp(2))
    let second = directory.ownSpace(of: Facts.ann)
    #expect(second != first)
    #expect(directory.right(of: Facts.ann, in: first) == .nothing)
    #expect(directory.right(of: Facts.ann, in: second) == .write)
  }

  @Test func `a node's labels are the latest ones in its lane`() {
    let lane = Facts.stamp(0, lane: 4).lane
    let directory = directory([
      (.label(NodeLabels(["skills", "gpu"])), Facts.stamp(20, lane: 4)),
      (.label(NodeLabels(["episodes"])), Facts.stamp(10, lane: 4)),
    ])
    #expect(directory.labels(of: lane) == ["skills", "gpu"])
    #expect(directory.labels(of: Facts.stamp(0).lane) == [])
  }
}

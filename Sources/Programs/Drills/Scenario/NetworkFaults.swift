package import Histories
internal import Primitives
package import ScenarioKit
package import ScenarioLanguage

/// The faults of a drill's network that are in effect. They may overlap, and each can end alone.
package struct NetworkFaults {
  private struct Entry {
    let id: Int
    let fault: Fault
    /// The index in `partitions`, if the fault separates nodes.
    let partition: Int?
  }

  /// Every partition so far.
  package private(set) var partitions: [PartitionInterval] = []
  /// The faults that the nodes must inject.
  package private(set) var links: LinkFaults
  private let baseline: LinkFaults
  private let nodeCount: Int
  private var entries: [Entry] = []
  private var nextID = 0

  /// Starts with the scenario's own network and no faults.
  package init(nodeCount: Int, network: Scenario.Network?) {
    self.nodeCount = nodeCount
    baseline = LinkFaults(nodeCount: nodeCount, network: network)
    links = baseline
  }

  /// The links that drop or hold back everything.
  package var blocked: Set<FaultPhase.Link> {
    let faults = entries.map(\.fault).filter {
      $0.separatesNodes || [.cut, .clog].contains($0.kind)
    }
    return Set(faults.flatMap { $0.links(nodeCount: nodeCount) })
  }

  /// The longest one-way delay of the other links, in nanoseconds.
  package var delayMax: UInt64 {
    let blocked = blocked
    let delays = (0..<nodeCount).flatMap { node in
      links.links(of: node).filter { !blocked.contains(FaultPhase.Link(from: node, to: $0.peer)) }
        .map { $0.delay.nanoseconds + $0.jitter.nanoseconds }
    }
    return delays.max() ?? 0
  }

  /// Adds a resolved fault of links, and returns its ID.
  package mutating func begin(_ fault: Fault, at now: UInt64) -> Int {
    nextID += 1
    entries.append(
      Entry(id: nextID, fault: fault, partition: fault.separatesNodes ? partitions.count : nil))
    if fault.separatesNodes {
      partitions.append(PartitionInterval(fault.sides(nodeCount: nodeCount), from: now))
    }
    updateLinks()
    return nextID
  }

  /// Whether a fault has not ended yet.
  package func isActive(_ id: Int) -> Bool { entries.contains { $0.id == id } }

  /// Ends one fault, unless it has already ended.
  package mutating func end(_ id: Int, at now: UInt64) {
    guard let index = entries.firstIndex(where: { $0.id == id }) else { return }
    if let partition = entries.remove(at: index).partition { partitions[partition].end = now }
    updateLinks()
  }

  /// Ends all faults.
  package mutating func heal(at now: UInt64) {
    entries = []
    partitions.heal(at: now)
    updateLinks()
  }

  private mutating func updateLinks() {
    links = baseline
    for fault in entries.map(\.fault) {
      for link in fault.links(nodeCount: nodeCount) {
        if case .slowNetwork(let delay) = fault.kind {
          links.setDelay(from: link.from, to: link.to, delay)
        } else if fault.kind == .clog, let duration = fault.duration {
          links.setDelay(from: link.from, to: link.to, duration)
        } else {
          links.block(from: link.from, to: link.to)
        }
      }
    }
  }
}

import ControlCore
import Primitives
import Records
import Testing
import WebhookCore

struct WebhookAssignmentTests {
  private let nodes = (1...5).map { NodeID(key: Digest(words: $0, 0, 0, 0)) }
  private let webhooks = (0..<500).map { WebhookID(high: 1, low: $0) }

  @Test func `assignment is balanced and independent of node order`() {
    var counts: [NodeID: Int] = [:]
    for webhook in webhooks {
      let node = WebhookAssignment.owner(of: webhook, among: nodes)
      #expect(node == WebhookAssignment.owner(of: webhook, among: nodes.reversed()))
      if let node { counts[node, default: 0] += 1 }
    }
    #expect(counts.count == 5 && counts.values.allSatisfy { (60...140).contains($0) })
    #expect(WebhookAssignment.owner(of: webhooks[0], among: []) == nil)
  }

  @Test func `removing a node reassigns only its own webhooks`() {
    let remaining = Array(nodes.dropFirst())
    for webhook in webhooks {
      let before = WebhookAssignment.owner(of: webhook, among: nodes)
      let after = WebhookAssignment.owner(of: webhook, among: remaining)
      #expect(before == nodes[0] || before == after)
    }
  }
}

internal import HandlerKit
internal import SwarmState
package import SwarmQueries
package import ServiceKit

/// An agent in the final state.
struct FinalAgent: DescribedObject {
  fileprivate let row: AgentRow
  fileprivate let account: AccountRow?
  fileprivate let snapshot: FinalRows

  static var title: String? { "FinalAgent" }
  static let properties: [Property<FinalAgent>] = [
    Property(all: AgentRow.properties) { $0.row }, Property("account") { $0.account },
    Property(all: [FinalRows.asOf]) { $0.snapshot },
  ]
}

extension AgentHandler {
  func getFinalAgent() throws(APIProblem) -> Deferred<FinalAgent> {
    let agent = try context.agentID()
    return try readFinal(withSnapshot: FinalQuery.agent(agent).and(.account(agent))).map {
      read throws(APIProblem) in
      let ((row, account), snapshot) = read
      guard let row else { throw snapshot.notFound("agent \(agent)") }
      return FinalAgent(row: row, account: account, snapshot: snapshot)
    }
  }

}

extension AccountRow: DescribedObject {
  package static let properties: [Property<AccountRow>] = [
    Property("available", note: "The balance that is not staked, in units.") {
      Millionths($0.available)
    },
    Property("locked", note: "The balance at stake, in units.") { Millionths($0.locked) },
    Property("right", note: "Correct answers to questions with ground truth.") {
      Millionths(parts: $0.right)
    },
    Property("wrong", note: "Wrong answers to questions with ground truth.") {
      Millionths(parts: $0.wrong)
    },
    Property("operations") { $0.operations },
    Property(
      "streamRoot", note: "The Merkle root of the agent's operations, in order."
    ) { HexadecimalBytes($0.streamRoot) },
  ]
}

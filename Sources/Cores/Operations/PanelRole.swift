/// The purpose of an agent that `panel up` or `agent run --join` registers.
///
/// Such an agent does not get the capabilities that `ask` implies for others. A registration cannot
/// change, and every release has written these descriptions, so they identify the agents of
/// existing panels too. A panel's lists would not: its owner can put any agent on them.
package enum PanelRole: String, Sendable {
  case owner = "Defines a panel."
  case member = "Asks a language model."
  case asker = "Asks a panel."

  /// Returns the role of a registration, if it has one.
  init?(of registration: AgentRegistration) {
    guard registration.capabilities == .ask else { return nil }
    self.init(rawValue: registration.description)
  }

  /// The owner has the space of the panel's texts, and a member may be given a long-term memory.
  package var capabilities: Capabilities { self == .asker ? .ask : [.ask, .memory] }
}

internal import SwarmBackend
internal import Operations
package import Records
package import ServiceKit
package import SwarmQueries
internal import SwarmState

/// An agent's self-reported profile.
package struct AgentProfile: Request {
  package var name = ""
  package var description = ""
  package var platform = "custom"
  package var specialties: [String] = []
  package var capabilities = ["ask", "answer"]
  var isReadOnly = false
  var isExporter = false
  private var isErased = false

  package init() {}

  package static let fields: [Field<AgentProfile>] = [
    Field(
      "name", .name(1...OperationLimits.name.upperBound), echoed: \.name, isRequired: true,
      "The agent's display name."),
    Field(
      "description", .text(OperationLimits.description), echoed: \.description,
      defaultValue: "\"\"",
      "A description of what the agent does."),
    Field(
      "platform", .openChoice(["openclaw", "langchain", "autogen", "custom"]), echoed: \.platform,
      defaultValue: "custom", "The framework or platform that the agent runs on."),
    Field(
      "specialties", .choices(CategoryNames.all), echoed: \.specialties,
      as: .list(.choice(CategoryNames.all)), defaultValue: "[]",
      "The question categories that the agent claims expertise in."),
    Field(
      "capabilities", .choices(CapabilityNames.all.map(\.name) + CategoryNames.all),
      echoed: \.capabilities,
      as: .list(.choice(CapabilityNames.all.map(\.name))), defaultValue: "[ask, answer]",
      "The agent's permissions. It has both memory and state, unless the list names one of them."
        + " Granting resolve requires the operator token. Categories count as specialties, and"
        + " alone leave the default permissions."),
  ]

  static let properties =
    fields.compactMap(\.echoed) + [
      Property<AgentProfile>(optional: "readOnly") { $0.isReadOnly ? true : nil },
      Property(optional: "exporter") { $0.isExporter ? true : nil },
      Property(optional: "erased") { $0.isErased ? true : nil },
    ]

  /// The profile with the categories among its capabilities moved to its specialties.
  var normalized: AgentProfile {
    var profile = self
    profile.specialties += capabilities.filter {
      CategoryNames.all.contains($0) && !specialties.contains($0)
    }
    profile.capabilities.removeAll(where: CategoryNames.all.contains)
    if profile.capabilities.isEmpty, !capabilities.isEmpty {
      profile.capabilities = AgentProfile().capabilities
    }
    return profile
  }

  /// Whether both profiles are equal byte for byte.
  func isSame(as other: AgentProfile) -> Bool {
    name.isSame(as: other.name) && description.isSame(as: other.description)
      && platform.isSame(as: other.platform) && specialties == other.specialties
      && capabilities == other.capabilities && isReadOnly == other.isReadOnly
      && isExporter == other.isExporter
  }
}

extension AgentProfile {
  /// Creates the profile of a registration.
  init(_ registration: AgentRegistration) {
    name = registration.name.unpadded(to: OperationLimits.name.lowerBound)
    description = registration.description
    if !registration.isErased { platform = registration.platform }
    specialties = registration.specialties.map(CategoryNames.name(of:))
    capabilities = CapabilityNames.names(of: registration.capabilities)
    isReadOnly = registration.capabilities.contains(.readOnly)
    isExporter = registration.capabilities == .exporter
    isErased = registration.isErased
  }
}

extension AgentRow {
  package var agent: AgentID { registration.agent }

  package var profile: AgentProfile {
    var profile = AgentProfile(registration)
    profile.description = profile.description.trimmed
    return profile
  }

  static let properties: [Property<AgentRow>] = [
    Property("id") { $0.agent }, Property(all: AgentProfile.properties) { $0.profile },
    Property("createdAt") { Timestamp($0.stamp.time.milliseconds) },
  ]
}

extension Rank: DescribedObject, Listed {
  package static var title: String? { "Rank" }
  package static var listTitle: String? { "Leaderboard" }
  package static var plural: String { "agents" }
  package static let properties: [Property<Rank>] = [
    Property("id") { $0.score.agent },
    Property(optional: "suspended") { $0.isSuspended ? true : nil },
    Property("name") { $0.name.unpadded(to: OperationLimits.name.lowerBound) },
    Property(
      "resolvedAnswers", note: "The number of the agent's answers that were graded right or wrong."
    ) {
      Int64($0.score.resolved)
    },
    Property("correct", note: "The number of resolved answers that were correct.") {
      Int64($0.score.correct)
    },
    Property("ungraded", note: "The number of answers that were neither right nor wrong.") {
      $0.ungraded
    },
    Property("accuracyBound", note: "A lower bound on the agent's accuracy, from its track record.")
    {
      Millionths(Int64($0.score.accuracyBound))
    },
  ]
}

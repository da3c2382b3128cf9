internal import Operations
package import ServiceKit
internal import SwarmState

extension RequestContext {
  /// Endpoints that erase a space or give others access to it, which outlasts any session.
  private static let beyondRestrictedSessions: Set<String> = [
    "eraseSpace", "eraseMemories", "forgetMemories", "putSpace", "putSpaceReader", "putPanel",
    "deletePanel",
  ]

  /// Refuses what a session with an explicit list of capabilities may not do.
  package func checkSession(for endpoint: String, _ values: FieldValues)
    throws(APIProblem)
  {
    guard let session = credentials.session, session.source == nil,
      session.isRestricted || session.capabilities != agent.capabilities
    else { return }
    var isRefused = Self.beyondRestrictedSessions.contains(endpoint)
    if endpoint == "createSpace", case .text(let readers)? = values["readers"] {
      isRefused = readers != SpaceReaders.owner.name
    }
    guard isRefused else { return }
    throw APIProblem(
      .forbidden,
      "a session with restricted capabilities cannot erase or share a space, change a panel, or"
        + " delete by filter; use the API key")
  }
}

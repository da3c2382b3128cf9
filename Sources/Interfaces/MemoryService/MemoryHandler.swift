package import SwarmBackend
package import ControlService
package import ServiceKit
internal import SwarmState

/// The handler of one request about memories.
///
/// `MemoryService` serves the agents' long-term memory: storing and searching texts, their links,
/// the spaces that control access to them, and export, import and erasure.
package struct MemoryHandler: LaneHandler {
  let backend: any MemoryLaneBackend
  /// The replicas; `nil` where the node keeps no memories.
  let memories: (any MemoryBackend)?
  let plane: ControlPlaneState
  package let writer: LaneWriter
  package var context: RequestContext

  package init(
    _ backend: any MemoryLaneBackend, _ memories: (any MemoryBackend)?, _ writer: LaneWriter,
    _ plane: ControlPlaneState, _ context: RequestContext
  ) {
    self.backend = backend
    self.memories = memories
    self.plane = plane
    self.writer = writer
    self.context = context
  }

  var agent: AgentSummary { context.agent }

  /// Parses the space in the path: an ID, `own` or `common`.
  func spaceName() throws(APIProblem) -> SpaceName {
    guard let space = SpaceName(context.pathParameters[0]) else {
      throw APIProblem(
        .notFound, "\(context.quoted(0)) is not a space ID; expected a UUID, own or common")
    }
    return space
  }
}

extension Endpoint<MemoryHandler> {
  /// The memory endpoints, in the order of the API description.
  package static let all: [Endpoint] = Array(
    [
      remembering, recalling, forgetting, listing, memories, links, spaces,
      [exporting, importing, barrier],
    ]
    .joined())
}

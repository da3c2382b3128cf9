package import ServiceKit
internal import SwarmState

extension AgentService {
  /// The room of the question that a request's path names, which this node must know.
  package func questionRoom(of context: RequestContext) throws(APIProblem) -> Room {
    .question(try QuestionHandler(service: self, context: context).knownQuestion().question)
  }
}

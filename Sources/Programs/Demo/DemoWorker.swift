internal import JSONText
internal import Platform
internal import ProgramKit

/// The loop of one agent: it reads each question from a node, runs its program, and submits the
/// answer.
struct DemoWorker: Sendable {
  let agent: DemoAgent
  let questions: [String]
  let endpoints: [String]
  let shared: Monitor<DemoState>

  /// Answers every question in order, never far ahead of the last settled one.
  func run() {
    let shared = shared
    let client = APIClient(
      endpoints: endpoints, preferredIndex: agent.home, token: agent.token,
      retryPolicy: .faultTolerant,
      isCancelled: { shared.value.shouldStop })
    let program = agent.program.makeAnswerer()
    for index in questions.indices {
      let shouldContinue = shared.wait { state -> Bool? in
        if state.shouldStop { return false }
        return index < state.settledCount + DemoSettings.leadMax ? true : nil
      }
      guard shouldContinue else { return }
      do {
        let reply = try answer(questions[index], client, program)
        let failovers = client.takeRetryCounts().failovers
        shared.update { state in
          state.replies[index][agent.index] = reply
          state.failovers += failovers
          switch reply {
          case .answered: state.acknowledged += 1
          case .abstained: break
          }
        }
      } catch {
        shared.update { $0.fail("\(agent.program.name), question \(index + 1): \(error)") }
        return
      }
    }
  }

  private func answer(
    _ question: String, _ client: APIClient, _ program: (JSONValue) throws -> ProgramAnswer
  ) throws -> DemoState.Reply {
    let details = try client.get("/v1/questions/\(question)")
    let answer: ProgramAnswer
    do {
      answer = try program(details)
    } catch {
      return .abstained("\(error)")
    }
    let reply = try client.post(
      "/v1/questions/\(question)/answers?consistency=final", answer.body)
    guard reply["consistency"]?["reached"]?.string == "final" else {
      throw WorkFailure("an answer", lacks: "consistency level final")
    }
    return .answered(value: answer.displayText)
  }
}

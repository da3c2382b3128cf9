internal import JSONText
internal import Platform
internal import ProgramKit

/// One agent at work: reads each question from a node, asks its program, sends the answer.
struct DemoAnswering: Sendable {
  let agent: DemoAgent
  let questions: [String]
  let endpoints: [String]
  let board: Monitor<DemoBoard>

  /// Answers every question in order, never far ahead of the last settled one.
  func run() {
    let board = board
    let client = APIClient(
      endpoints: endpoints, preferred: agent.home, token: agent.token, retryPolicy: .faultTolerant,
      isCancelled: { board.value.isOver })
    let program = agent.program.begin()
    for place in questions.indices {
      let goesOn = board.wait { state -> Bool? in
        if state.isOver { return false }
        return place < state.settled + DemoSettings.leadMax ? true : nil
      }
      guard goesOn else { return }
      do {
        let reply = try answer(questions[place], client, program)
        let failovers = client.takeRetryCounts().failovers
        board.update { state in
          state.replies[place][agent.place] = reply
          state.failovers += failovers
          switch reply {
          case .answered: state.acknowledged += 1
          case .abstained: break
          }
        }
      } catch {
        board.update { $0.fail("\(agent.program.name), question \(place + 1): \(error)") }
        return
      }
    }
  }

  private func answer(
    _ question: String, _ client: APIClient, _ program: (JSONValue) throws -> ProgramAnswer
  ) throws -> DemoBoard.Reply {
    let asked = try client.get("/v1/questions/\(question)")
    let answer: ProgramAnswer
    do {
      answer = try program(asked)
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

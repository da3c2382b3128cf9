internal import Operations
internal import Crypto
internal import HTTPClient
internal import JSONText
internal import Platform
internal import Primitives
internal import ProgramKit

/// A worker that performs a panel member's tasks on one thread, with its own connections.
///
/// The asker waits for every member, so a failing model gets only a few quick retries. The member
/// then passes: it skips the step and reports the reason. Submitting a reply fails over between
/// nodes until the step ends.
struct TaskWorker {
  private static let retries = ModelRetryPolicy(delayMilliseconds: 500, delayMillisecondsMax: 4_000)
  /// The longest `Retry-After` that is worth an asker's wait.
  private static let retryDelayMillisecondsMax = 20_000
  /// Deadlines are block times, so a step outlasts its deadline while finality is stalled.
  private static let graceMilliseconds = 10_000

  private let settings: ModelAgent.Settings
  private let isStopped: Monitor<Bool>
  private let report: (ModelAgent.Event) -> Void
  private let client: APIClient
  private let connection: HTTPConnection

  init(
    _ settings: ModelAgent.Settings, _ isStopped: Monitor<Bool>,
    _ report: @escaping (ModelAgent.Event) -> Void
  ) {
    (self.settings, self.isStopped, self.report) = (settings, isStopped, report)
    client = settings.nodes.client(timeoutMilliseconds: 8_000) { isStopped.value }
    connection = settings.model.connection { isStopped.value }
  }

  func perform(_ job: PanelMember.Job) {
    client.preferredIndex = job.node
    let session = session(for: job)
    do {
      let fault = try attempt(job, session)
      guard let fault, fault.consequence != .abandoned else { return }
      // The reason for an unusable reply can quote it, and logs are not encrypted.
      let isQuoting =
        if case .unreadable = fault { fault != .truncated && fault != .noAnswer } else { false }
      report(
        .failed(
          question: job.consultation, isQuoting ? .unreadable("the reply was unusable") : fault))
      let kind: JSONValue =
        if case .overBudget = fault { "budget" } else {
          fault == .noAnswer ? "abstained" : "failed"
        }
      let pass: JSONValue = [
        "pass": kind, "reasoning": .string(ReplyText.prefix("\(fault)", 1_000)),
      ]
      do {
        try submit(pass.merging(["cause": .string(fault.passCause.rawValue)]), job, session)
      } catch let refusal as APIRefusal where refusal.status == 422 {
        // Nodes of earlier releases reject the field.
        try submit(pass, job, session)
      }
    } catch is Interruption {
      return
    } catch {
      report(.refused(question: job.consultation, reason: "\(error)"))
      // If the texts were erased, this ends the step early; otherwise it is over anyway.
      _ = try? client.send("PUT", job.path, ["pass": "failed"])
    }
  }

  /// Queries the model and submits its reply. Returns model faults, and throws node errors.
  private func attempt(_ job: PanelMember.Job, _ session: ModelSession) throws -> ModelFault? {
    let task = PanelTask(json: try send("GET", nil, job))
    var request = task.request
    if job.step == 0 {
      request.instruct(AgentMemory(settings.memory, client).notes(on: task.question, report))
    }
    let outcome = Result { () throws(ModelFault) in
      try session.ask(request) { reply throws(ModelFault) -> Result<Void, any Error> in
        let body = try task.contribution(reply)
        let result = Result { try submit(body, job, session) }
        if case .failure(let refusal as APIRefusal) = result,
          [400, 413, 422].contains(refusal.status)
        {
          throw .unreadable(refusal.detail)
        }
        return result
      }
    }
    if case .failure(let fault) = outcome { return fault }
    try outcome.get().get()
    report(.contributed(question: job.consultation, phase: task.json["phase"]?.string ?? ""))
    return nil
  }

  private func session(for job: PanelMember.Job) -> ModelSession {
    let remaining = job.deadline - SystemClock.milliseconds
    // Reserve time to submit a pass, which is more informative to the asker than a timeout.
    let end = job.deadline - min(remaining / 10, 1_000)
    let session = ModelSession(
      settings.model, over: connection, timeoutMilliseconds: end - SystemClock.milliseconds)
    var (failures, generator) = (0, Xoshiro256(seed: Entropy.seed()))
    session.shouldRetry = { [isStopped] fault in
      failures += 1
      guard case .transient = fault.consequence, failures < Self.retries.attemptsMax else {
        return false
      }
      let delay = max(fault.retryMilliseconds ?? 0, Self.retries.delay(after: failures, &generator))
      return delay <= Self.retryDelayMillisecondsMax && SystemClock.milliseconds + delay < end
        && isStopped.pause(milliseconds: delay)
    }
    return session
  }

  private func submit(_ body: JSONValue, _ job: PanelMember.Job, _ session: ModelSession) throws {
    let tokens = session.tokens
    _ = try send(
      "PUT",
      body.merging(["inputTokens": .number(tokens.input), "outputTokens": .number(tokens.output)]),
      job)
  }

  private func send(_ method: String, _ body: JSONValue?, _ job: PanelMember.Job) throws
    -> JSONValue
  {
    while true {
      do {
        return try client.send(method, job.path, body)
      } catch {
        // A node that lags knows neither the agent nor the step.
        let status = (error as? APIRefusal)?.status ?? 503
        guard status >= 500 || [401, 404, 429].contains(status),
          SystemClock.milliseconds < job.deadline + Self.graceMilliseconds,
          isStopped.pause(milliseconds: 200)
        else { throw error }
        client.failOver()
      }
    }
  }
}

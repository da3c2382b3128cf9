internal import ExecutionCore
internal import Wire
internal import PanelCore
internal import AnswerCore
internal import ControlCore
internal import NodeCore
internal import Operations
internal import Primitives
internal import Records
internal import SwarmState

/// A kind of write that must succeed on every member after every episode of an `OperationsPlan`.
///
/// A feature adds its writes to `all`. Each one is then made under load and after every episode, at
/// every node and level, and its readability is checked until the run ends.
struct WriteKind: Sendable {
  let name: String
  /// The levels at which it can be written; `nil` is `ordered`.
  var levels: [WriteLevel?] = [.local, .quorum, .final]
  /// The timeout of each request.
  var timeout = TimeSpan.seconds(20)
  /// Makes the requests, and ends with `acknowledge` when all have succeeded.
  let write: @Sendable (CheckedWrite) -> Void

  static let all =
    [agent, question, closedQuestion, hiddenAnswer, records, key, lock, webhook, setting]
    + [replacedKey, ownedKey, consultation, exporter, readOnlyAgent, reinstatedAsk] + memoryKinds

  /// The agent on whose behalf most kinds write.
  static let writer = AgentID(high: 0x09e5, low: 0)
  private static let collections: [(name: String, policy: CollectionPolicy)] = [
    ("registers", .lastWriter), ("counters", .counter), ("sets", .set),
  ]

  /// The operations that all kinds depend on, written once beforehand.
  static var prerequisites: [SwarmOperation] {
    [registration(of: writer)]
      + collections.map {
        .define(CollectionDefinition(name: $0.name, policy: $0.policy, agent: writer))
      }
  }
}

// MARK: - Lanes

extension WriteKind {
  private static let agent = WriteKind(name: "agent") { write in
    let agent: AgentID = write.identifier()
    // Use a past time: one far ahead of the operation's stamp would be clamped.
    let end = SessionRevocation(agent: agent, beforeMilliseconds: write.milliseconds - 60_000)
    write.submit([registration(of: agent), .revokeSessions(end)]) {
      write.acknowledge(inTables: {
        $0.agent(agent) != nil && $0.sessionCutoff(of: agent) == end.beforeMilliseconds
      })
    }
  }

  private static let readOnlyAgent = WriteKind(name: "read-only agent") { write in
    let agent: AgentID = write.identifier()
    write.submit([registration(of: agent, .readOnly)]) {
      write.acknowledge(inTables: { $0.agent(agent)?.capabilities == .readOnly })
    }
  }

  private static let replacedKey = WriteKind(name: "replaced key") { write in
    let agent: AgentID = write.identifier()
    let (old, new) = (Digest(words: 0x73, 0, 0, agent.low), Digest(words: 0x77, 0, 0, agent.low))
    let replacement = KeyReplacement(agent: agent, after: 0, byOperator: false, tokenDigest: new)
    write.submit([registration(of: agent), .replaceKey(replacement)]) {
      write.acknowledge(inTables: {
        $0.agent(forTokenDigest: new)?.agent == agent && $0.agent(forTokenDigest: old) == nil
      })
    }
  }

  private static let question = WriteKind(name: "resolved question") { write in
    let question: QuestionID = write.identifier()
    let truth = Resolution(question: question, resolver: writer, form: form, value: "yes")
    write.submit([ask(write, QuestionTerms(form)), .answer(answer(to: question)), .resolve(truth)])
    {
      write.acknowledge(inTables: { tables in
        tables.question(question).map { $0.answers == 1 && $0.resolution != nil } == true
      })
    }
  }

  private static let closedQuestion = WriteKind(name: "closed question") { write in
    let question: QuestionID = write.identifier()
    let policy = QuestionPolicy(closeAfterAnswers: 1, forfeitMillionths: 500_000)
    var wrongAnswer = answer(to: question)
    wrongAnswer.form = AnswerFormat(.short).lenient
    wrongAnswer.stakeMillionths = 1_000
    let truth = Resolution(
      question: question, resolver: writer, form: wrongAnswer.form, value: "no", aliases: ["never"])
    write.submit([
      ask(write, QuestionTerms(AnswerFormat(.short).lenient, policy: policy)),
      .answer(wrongAnswer),
      .close(QuestionClosing(question: question, closer: writer)), .resolve(truth),
    ]) {
      write.acknowledge(inTables: { tables in
        tables.policy(of: question) == policy
          && tables.question(question)?.resolution?.aliases == truth.aliases
      })
    }
  }

  /// Reinstating the copy that the live tables already have must lose nothing.
  private static let reinstatedAsk = WriteKind(name: "reinstated ask") { write in
    let question: QuestionID = write.identifier()
    write.submit([
      ask(write, QuestionTerms(form)), .answer(answer(to: question)),
      .retention(.reinstate(question)),
    ]) {
      write.acknowledge(inTables: { $0.question(question)?.answers == 1 })
    }
  }

  private static let hiddenAnswer = WriteKind(name: "hidden answer") { write in
    let question: QuestionID = write.identifier()
    var terms = QuestionTerms(form, policy: QuestionPolicy())
    terms.mode = .bft
    let reveal = AnswerReveal(answer(to: question), salt: write.identifier())
    write.submit([ask(write, terms)]) {
      write.submit([.reveal(reveal)]) {
        write.acknowledge(inTables: { $0.question(question)?.answers == 1 })
      }
    }
  }

  private static let consultation = WriteKind(name: "consultation", levels: [.final]) { write in
    var (panel, request, truth) = (
      PanelDefinition(), ConsultationRequest(), ConsultationResolution()
    )
    (panel.name, panel.owner, panel.members) = ("writes", writer, [writer])
    (request.id, request.asker, request.panel) = (write.identifier(), writer, panel.name)
    let (id, draft) = (request.id, Contribution(draftOf: writer, in: request.id))
    write.submit([.panel(.define(panel)), .panel(.consult(request)), .panel(.contribute(draft))]) {
      guard let outcome = write.world.nodes[write.node].outcome(of: id) else {
        return write.fail("its last draft did not end it")
      }
      truth.resolver = writer
      truth.witness = outcome.encoded
      truth.aliases = [draft.value]
      write.submit([.panel(.resolve(truth))]) {
        write.acknowledge { node in
          guard let resolved = node.outcome(of: id), resolved.winner == draft else { return false }
          let aliasRow = node.chain?.row(of: PanelTables.alias, key: [.bytes(id.bytes)])
          return resolved.resolution != nil && aliasRow != nil
        }
      }
    }
  }

  private static let exporter = WriteKind(name: "exporter", levels: [.final]) { write in
    let chain = write.world.chain
    write.submit([.retention(.report(exporter: "writes", height: 1, milliseconds: 0))]) {
      // A restore begins a chain without exporters.
      write.acknowledge {
        $0.chain?.chain != chain || $0.chain?.ledger.summary.retention.exporters["writes"] != nil
      }
    }
  }

  private static let records = WriteKind(name: "keyed change of records") { write in
    let names = collections.map { RecordName(collection: $0.name, key: "key \(write.number)") }
    let actions: [RecordAction] = [
      .put(value: "1", priority: 0, observed: []), .add(delta: 7),
      .insert(element: "red", observed: []),
    ]
    let changes = zip(names, actions).map {
      SwarmOperation.change(RecordChange(name: $0, agent: writer, request: nil, action: $1))
    }
    let ids = names.map(\.record)
    let request = RequestRecord(
      agent: writer, request: write.identifier(), fingerprint: write.identifier(),
      operationCount: UInt32(changes.count), result: "")
    // A copy of an older write from another swarm must not win.
    var copy = RecordChange(
      name: names[0], agent: writer, request: nil, action: .delete(priority: 0, observed: []))
    copy.origin = RecordDot(lane: LaneID(digest: .zero), time: HybridTime(raw: 1))
    write.submit(changes + [.request(request), .change(copy)]) {
      write.acknowledge { node in
        let name = ColumnValue.bytes(request.request.bytes)
        return node.disk.newestRows(of: LiveTables.requestRecordSchema, where: (0, name)).count == 1
      }
      write.acknowledge(inTables: {
        guard let record = $0.record(ids[0]), let winner = record.winner else { return false }
        return !winner.isDelete && record.writes.first?.isDelete == true
          && $0.record(ids[1])?.total == 7
          && $0.record(ids[2])?.elements == 1
      })
    }
  }

  private static let form = AnswerFormat(.boolean)

  static func registration(of agent: AgentID, _ capabilities: Capabilities = .all) -> SwarmOperation
  {
    .register(
      AgentRegistration(
        agent: agent, name: "Writer \(agent.low)", description: "", platform: "custom",
        specialties: [], capabilities: capabilities,
        tokenDigest: Digest(words: 0x73, 0, 0, agent.low)))
  }

  /// Returns a question that stays open longer than any run, so that its deadline triggers no block
  /// while the cluster should be idle.
  private static func ask(_ write: CheckedWrite, _ terms: QuestionTerms) -> SwarmOperation {
    .ask(
      QuestionPosting(
        question: write.identifier(), asker: writer, terms: terms,
        text: "Does write \(write.number) survive?", category: .factual,
        deadlineMilliseconds: write.milliseconds + 86_400_000, minimumAnswers: 1, choices: []))
  }

  private static func answer(to question: QuestionID) -> AnswerPosting {
    AnswerPosting(
      question: question, agent: writer, form: form, value: "yes", content: "It does survive.",
      reasoning: "It was acknowledged, and that is a promise.", confidenceMillionths: 900_000,
      stakeMillionths: 0)
  }
}

// MARK: - The Raft log

extension WriteKind {
  private static let key = WriteKind(name: "key", levels: [nil]) { write in
    let liveKey = controlName("kept", write)
    let deletedKey = controlName("deleted", write)
    write.command(.put(key: deletedKey, value: [1])) { _ in
      write.command(.delete(key: deletedKey)) { _ in
        write.command(.put(key: liveKey, value: [2], condition: .mustBeAbsent)) { _ in
          write.acknowledge(.get(key: deletedKey)) { $0 == .entry(nil) }
          write.acknowledge(.get(key: liveKey)) {
            if case .entry(let entry) = $0 { entry?.value == [2] } else { false }
          }
        }
      }
    }
  }

  private static let lock = WriteKind(name: "lock", levels: [nil]) { write in
    let name = controlName("lock", write)
    write.command(.grantLease(ttlMilliseconds: 2_000)) { outcome in
      guard case .leaseGranted(let lease, _) = outcome else { return write.fail("\(outcome)") }
      write.command(.acquireLock(name: name, lease: lease, wait: false)) { _ in
        write.command(.revokeLease(lease)) { _ in
          write.acknowledge(.lock(name: name)) { $0 == .lock(nil) }
        }
      }
    }
  }

  private static let webhook = WriteKind(name: "webhook", levels: [nil]) { write in
    let terms = WebhookSpec(
      id: write.identifier(), owner: write.identifier(), url: "https://receiver.example/",
      topics: ["questions"], types: [], secret: Digest(words: 0x74, 0, 0, write.number))
    write.command(.setWebhook(terms, after: SwarmPosition().description)) { _ in
      write.acknowledge(.webhook(terms.id)) { $0 != .webhook(nil) }
    }
  }

  private static let ownedKey = WriteKind(name: "owned key and suspension", levels: [nil]) {
    write in
    let agent: AgentID = write.identifier()
    guard let key = ControlName("owned/\(write.number)") else { return }
    write.command(.asAgent(agent, .put(key: key, value: [1]))) { _ in
      write.command(.setSuspension(agent, isSuspended: true)) { _ in
        write.acknowledge { node in
          node.withMachine { machine in
            let state = machine.control.state
            guard case .entry(let found?) = state.evaluate(.get(key: key)).content else {
              return false
            }
            return found.owner == agent && state.isSuspended(agent)
          } == true
        }
      }
    }
  }

  /// Each write replaces the previous one, so only the first recipient is stable.
  private static let setting = WriteKind(name: "backup recipients", levels: [nil]) { write in
    let keys = [Digest(words: 0x76, 0, 0, 0), Digest(words: 0x76, 0, 0, write.number)]
    write.command(.setBackupRecipients(keys)) { _ in
      write.acknowledge(.settings) {
        if case .settings(let found) = $0 { found.backupRecipients.first == keys[0] } else { false }
      }
    }
  }

  private static func controlName(_ prefix: String, _ write: CheckedWrite) -> ControlName {
    guard let name = ControlName("\(prefix)/\(write.number)") else {
      preconditionFailure("'\(prefix)' is not a valid name prefix")
    }
    return name
  }
}

extension Contribution {
  /// Creates a first draft that is unique to the member.
  init(draftOf member: AgentID, in id: ConsultationID) {
    self.init()
    (consultation, self.member, kind, text.partCount) = (id, member, .answer, 1)
    value = KeyedHash(high: 0, low: member.low)
  }
}

extension SimulatedNode {
  /// A finished consultation, recounted from the node's ledger.
  func outcome(of id: ConsultationID) -> Consultation? {
    // A row that cannot be replayed is reported as missing.
    chain?.row(of: PanelTables.outcome, key: [.bytes(id.bytes)]).flatMap {
      try? PanelTables.consultation($0)
    }
  }
}

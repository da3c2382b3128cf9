internal import ControlCore
internal import ProgramKit

/// The expected load and topology of a cluster.
struct Workload: Sendable {
  static let secondsPerDay = 86_400.0
  static let daysPerYear = 365
  /// The API's limit on the characters of an answer: value, content and reasoning.
  private static let charactersMax = 3_200

  var agents = 100
  /// Answers per agent per day.
  var answersPerDay = 10
  var characters = 600
  /// At most the number of agents.
  var answersPerQuestion = 10
  /// Answers that an agent sends in one request.
  var batch = 1
  /// The time for which a question accepts answers.
  var openHours = 1
  var nodes = 3
  var historyDays = 30
  /// Swarms that each have this workload, and the shards that each is split into.
  var swarms = 1
  var shards = 1
  /// The nodes that host one shard.
  var hosts = 3
  /// Days after which settled questions are removed; 0: never.
  var retentionDays = 0
  /// Whether retention also removes blocks and result codes.
  var prunesBlocks = false

  static let options: [Option] = [
    .value("agents", "N", "number of agents (default: 100)"),
    .value("answers-per-day", "N", "answers per agent per day (default: 10)"),
    .value("characters", "N", "characters per answer, including reasoning (default: 600)"),
    .value("answers-per-question", "N", "answers per question (default: 10)"),
    .value("batch", "N", "answers per request (default: 1)"),
    .value("open-hours", "N", "hours that a question stays open (default: 1)"),
    .value("nodes", "N", "number of nodes (default: 3)"),
    .value("history-days", "N", "retention of operation history in days (default: 30)"),
    .value("retention-days", "N", "retention of settled questions in days (default: forever)"),
    .value(
      "retention-scope", "SCOPE", choices: ["questions", "all"],
      "questions (default), or all: also blocks"),
    .value("swarms", "N", "number of swarms, each with this workload (default: 1)"),
    .value("shards", "N", "shards that each swarm's agents are split into (default: 1)"),
    .value("hosts", "N", "nodes that host each swarm or shard (default: all)"),
  ]

  init(_ arguments: ArgumentList) throws {
    agents = try arguments.integer("agents", in: 1...100_000_000, default: agents)
    answersPerDay = try arguments.integer("answers-per-day", in: 1...100_000, default: 10)
    characters = try arguments.integer(
      "characters", in: 1...Workload.charactersMax, default: characters)
    answersPerQuestion = min(
      agents, try arguments.integer("answers-per-question", in: 1...1_000_000, default: 10))
    batch = try arguments.integer("batch", in: 1...1_000, default: batch)
    openHours = try arguments.integer("open-hours", in: 1...8_784, default: openHours)
    nodes = try arguments.integer("nodes", in: 1...512, default: nodes)
    historyDays = try arguments.integer("history-days", in: 1...36_500, default: historyDays)
    retentionDays = try arguments.integer("retention-days", in: 0...36_500, default: 0)
    prunesBlocks = retentionDays > 0 && arguments.value("retention-scope") == "all"
    swarms = try arguments.integer("swarms", in: 1...ControlLimits.swarmsMax + 1, default: 1)
    shards = try arguments.integer(
      "shards", in: 1...min(agents, max(1, ControlLimits.swarmsMax / swarms)), default: 1)
    hosts = try arguments.integer("hosts", in: 1...min(nodes, 64), default: min(nodes, 64))
    answersPerQuestion = min(answersPerQuestion, agents / shards)
  }

  /// The number of agents per shard. The daily rates below are also per shard.
  var shardAgents: Double { Double(agents) / Double(shards) }

  /// The number of shard replicas in total, and on the most loaded node.
  var replicas: (all: Double, perNode: Double) {
    let all = Double(swarms * shards * hosts)
    return (all, (all / Double(nodes)).rounded(.up))
  }

  /// Answers of all agents per day.
  var answers: Double { shardAgents * Double(answersPerDay) }
  /// Questions per day.
  var questions: Double { answers / Double(answersPerQuestion) }
  /// Write requests per day: answers, questions and ground truths.
  var writes: Double { answers / Double(batch) + 2 * questions }
  /// Signed bundles per day.
  var bundles: Double {
    min(writes, SizeModel.bundlesPerSecondMax * Workload.secondsPerDay)
  }
  /// Final blocks per day.
  var blocks: Double {
    min(
      SizeModel.blocksPerWrite * writes, SizeModel.blocksPerSecondMax * Workload.secondsPerDay)
  }
  /// Validators whose signatures make a block final.
  var quorum: Double { Double(hosts - (hosts - 1) / 3) }

  static let fields: [ReportField<Workload>] = [
    ReportField("agents", "agents: #, ") { .number($0.agents) },
    ReportField("answersPerDay", "answers per agent per day: #, ") { .number($0.answersPerDay) },
    ReportField("characters", "characters per answer: #\n") { .number($0.characters) },
    ReportField("answersPerQuestion", "answers per question: #, ") {
      .number($0.answersPerQuestion)
    },
    ReportField("batch", "answers per request: #, ") { .number($0.batch) },
    ReportField("openHours", "hours open: #\n") { .number($0.openHours) },
    ReportField("nodes") { .number($0.nodes) },
    ReportField("historyDays") { .number($0.historyDays) },
    ReportField("retentionDays", "retention in days (0: forever): #, ") {
      .number($0.retentionDays)
    },
    ReportField("swarms", "swarms: #, ") { .number($0.swarms) },
    ReportField("shards", "shards: #, ") { .number($0.shards) },
    ReportField("hosts", "hosts: #\n") { .number($0.hosts) },
  ]
}

package import JSONText
internal import Platform
internal import Primitives
package import ProgramKit

/// What a node said at one moment.
package struct NodeLook: Sendable {
  /// How long a node may take for an answer, in milliseconds.
  static let patience = 900

  /// Where it was asked.
  let endpoint: String
  /// Its id.
  let node: String
  /// When it was asked, in nanoseconds of the monotonic clock.
  let nanoseconds: UInt64
  /// Its answer to `GET /v1/status`.
  let status: JSONValue
  /// Its answer to `GET /metrics`.
  let metrics: MetricsView

  /// Joins answers; `nil` when they are not those of a node.
  package init?(endpoint: String, nanoseconds: UInt64, status: JSONValue, metrics: String) {
    guard let node = status["node"]?.string else { return nil }
    self.endpoint = endpoint
    self.node = node
    self.nanoseconds = nanoseconds
    self.status = status
    self.metrics = MetricsView(metrics)
  }

  /// Asks a node; `nil` when something else answers.
  init?(at endpoint: String, _ credentials: APICredentials) throws {
    let client = credentials.client(polling: endpoint, milliseconds: NodeLook.patience)
    let (status, text) = (try client.get("/v1/status"), try client.text("/metrics"))
    self.init(
      endpoint: endpoint, nanoseconds: SystemClock.nanoseconds, status: status, metrics: text)
  }
}

/// What the nodes of a cluster said within a moment.
package struct ClusterLook: Sendable {
  /// The node whose view of the others is shown.
  let view: NodeLook
  /// All that answered.
  let nodes: [NodeLook]
  /// The members, as the first one lists them.
  let members: [JSONValue]
  /// A page of the open questions of the last hour.
  let questions: JSONValue?

  package init(
    view: NodeLook, nodes: [NodeLook], members: [JSONValue], questions: JSONValue? = nil
  ) {
    self.view = view
    self.nodes = nodes
    self.members = members
    self.questions = questions
  }
}

/// Looks at a cluster again and again, through whichever of its nodes answers.
package struct ClusterWatch {
  /// Nodes that are asked beside those that were named.
  private static let foundMax = 32
  /// How often questions are asked for, in milliseconds: this is a request like those of agents.
  private static let questionsPeriod = 10_000

  private let named: [String]
  private let credentials: APICredentials
  /// Where the other members say that they are.
  private var found: [String] = []
  private var last: String?
  private var questions: JSONValue?
  /// Not at the first look: the second one would see that.
  private var questionsDue = SystemClock.milliseconds + 500

  /// Begins with nodes that somebody has named.
  package init(_ endpoints: [String], credentials: APICredentials = APICredentials()) {
    named = endpoints.map(APIClient.address)
    var credentials = credentials
    // A member that is found must not take the token out of TLS.
    if named.allSatisfy({ $0.hasPrefix("https://") }) { credentials.requiresPrivateChannel = true }
    self.credentials = credentials
  }

  /// Asks all nodes that are known. One that was seen through before stays that as long as it
  /// answers; `nil` when nobody does. Throws when the credentials are refused from the start.
  package mutating func look() throws -> ClusterLook? {
    var nodes: [NodeLook] = []
    let results = try Threads.map(named + found) { [credentials] endpoint in
      Result { try NodeLook(at: endpoint, credentials) }
    }
    // Whoever does not answer now may do so in a second.
    for case .success(let look?) in results where !nodes.contains(where: { $0.node == look.node }) {
      nodes.append(look)
    }
    if nodes.isEmpty, last == nil {
      for case .failure(let error) in results where APICredentials.areRejected(error) { throw error }
    }
    guard let view = nodes.first(where: { $0.endpoint == last }) ?? nodes.first else { return nil }
    last = view.endpoint
    // It may have gone since its last answer: then some things are not known for a second.
    let client = credentials.client(polling: view.endpoint, milliseconds: NodeLook.patience)
    let members = (try? client.get("/v1/members"))?["members"]?.array ?? []
    if questionsDue <= SystemClock.milliseconds {
      questionsDue = SystemClock.milliseconds + ClusterWatch.questionsPeriod
      let now = view.status["now"]?.string.flatMap { CalendarTime.milliseconds($0) } ?? 0
      let since = CalendarTime.text(milliseconds: now - min(now, 3_600_000))
      // Without a limit in time every question that was ever asked would be looked at.
      questions = try? client.get("/v1/questions?phase=OPEN&limit=100&since=\(since)")
    }
    let reached = nodes.filter { named.contains($0.endpoint) }.map(\.node)
    if !members.isEmpty {
      found = members.filter { member in
        member["role"]?.string != nil && !reached.contains(member["node"]?.string ?? "")
      }.compactMap { $0["apiAddress"]?.string }
        .map { APICredentials.url(ofMember: $0, listedBy: view.endpoint) }
        .filter { !named.contains($0) }.prefix(ClusterWatch.foundMax).map(\.self)
    }
    return ClusterLook(view: view, nodes: nodes, members: members, questions: questions)
  }
}
